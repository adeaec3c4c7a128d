/** What this package uses of `pg`. The optional members are internals, which `pg-native` lacks in part. */
import type { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import type { Queryable } from '../database.ts';

export interface Pool extends EventEmitter, Queryable {
  readonly options: { readonly max: number };
  readonly totalCount: number;
  readonly idleCount: number;
  readonly waitingCount: number;
  readonly ending: boolean;
  readonly Client: new (options: object) => Connection;
  readonly _clients?: readonly Connection[];
  connect(): Promise<Connection>;
  end(): Promise<void>;
}

export interface Connection extends EventEmitter, Queryable {
  /** The server's process. A pooler gives a random number instead. */
  readonly processID?: number | null;
  /** False while the server owes an answer, also to a cursor, and after `query_timeout`. */
  readonly readyForQuery?: boolean;
  readonly connection?: { readonly stream: Socket };
  release(destroys: boolean): void;
  end(): Promise<void>;
}

export type PoolClass = new (options: object) => Pool;

/** The class of `pg` itself. A subclass might take other arguments, or have side effects. */
export function poolClassOf(pool: object): PoolClass | undefined {
  let found: PoolClass | undefined;
  for (let one = Object.getPrototypeOf(pool); one !== null; one = Object.getPrototypeOf(one)) {
    if (Object.hasOwn(one, 'totalCount')) found = one.constructor;
  }
  return 'Client' in pool ? found : undefined;
}

/** False if the application has replaced a method, whose effect a copy of the pool would lack. */
export function isPlainPool(database: Queryable): database is Pool {
  const original = poolClassOf(database)?.prototype;
  return database.query === original?.query && (database as Pool).connect === original.connect;
}

/** The places in the pool that `connect` would give at once. */
export const freePlacesOf = (pool: Pool): number =>
  pool.options.max - pool.totalCount + pool.idleCount - pool.waitingCount;

/** The pool gives a connection `release` when it first hands it out. */
export const connectingOf = (pool: Pool): Connection[] =>
  (pool._clients ?? []).filter(({ release }) => release === undefined);

/** Closes the socket without a word to the server. All that waits for it fails with `reason`. */
export function cut(connection: Connection, reason?: Error): void {
  connection.connection?.stream.destroy(reason);
}
