import { SeriatimError } from '@seriatim/client';
import { isPool, type Queryable } from '../database.ts';
import { ExtraPool } from '../sessions/extra-pool.ts';
import { freePlacesOf, isPlainPool, type Pool } from '../sessions/pg.ts';
import { Session } from '../sessions/session.ts';
import { inSessions, type Statements, statementsOf } from '../sessions/statements.ts';
import { Watchdog } from '../sessions/watchdog.ts';
import type { RelayConnection } from './relay-connection.ts';

/** The relay reports a statement that takes this long, and waits on. */
const SLOW_MILLISECONDS = 30_000;
/** A relay that closes waits this long for a statement. */
const CLOSE_MILLISECONDS = 5_000;
/** A relay waits this long for another relay's statement, before it looks at the pool again. */
const TURN_MILLISECONDS = 1_000;

/** The one connection that all relays of a pool have beside it. */
const reserves = new WeakMap<Pool, { readonly extra: ExtraPool; relays: number }>();

/** A relay's way to the database, from its start to its close. Handlers can't block it. */
export class RelayDatabase implements RelayConnection {
  readonly mayBeShared: boolean;
  readonly #statements: Statements;
  readonly #closing: AbortSignal;
  readonly #report: (error: unknown) => void;
  #leaveReserve = async (): Promise<void> => {};

  constructor(database: Queryable, closing: AbortSignal, report: (error: unknown) => void) {
    this.mayBeShared = !isPool(database);
    this.#closing = closing;
    this.#report = report;
    this.#statements = isPlainPool(database) ? this.#joinReserve(database) : statementsOf(database, report);
  }

  async query(text: string, values: string[]): Promise<unknown> {
    const abandon = new AbortController();
    const timers = [setTimeout(() => this.#report(unanswered(SLOW_MILLISECONDS)), SLOW_MILLISECONDS)];
    const onClosing = (): void =>
      void timers.push(setTimeout(() => abandon.abort(unanswered(CLOSE_MILLISECONDS)), CLOSE_MILLISECONDS));
    if (this.#closing.aborted) onClosing();
    this.#closing.addEventListener('abort', onClosing);
    try {
      return await this.#statements.query(text, values, abandon.signal);
    } finally {
      this.#closing.removeEventListener('abort', onClosing);
      for (const timer of timers) clearTimeout(timer);
    }
  }

  /** The last relay of a pool ends the connection. */
  close(): Promise<void> {
    return this.#leaveReserve();
  }

  #joinReserve(pool: Pool): Statements {
    const reserve = reserves.get(pool) ?? { extra: new ExtraPool(pool), relays: 0 };
    reserves.set(pool, reserve);
    reserve.relays++;
    this.#leaveReserve = async () => {
      if (--reserve.relays > 0) return;
      reserves.delete(pool);
      await reserve.extra.end();
    };
    return inSessions((signal) => this.#open(pool, reserve.extra, signal));
  }

  /** While one outbox is locked, the relays of the others use the free places of the pool. */
  async #open(pool: Pool, extra: ExtraPool, signal: AbortSignal | undefined): Promise<Session> {
    const borrower = { watchdog: Watchdog.of(pool), onSilence: this.#report, signal };
    for (;;) {
      signal?.throwIfAborted();
      // A pool that has ended refuses the relay too.
      if (pool.ending) await extra.end();
      if (freePlacesOf(extra.pool) > 0) return Session.open({ ...borrower, pool: extra.pool });
      if (freePlacesOf(pool) > 0) return Session.open({ ...borrower, pool });
      const turn = AbortSignal.timeout(TURN_MILLISECONDS);
      try {
        return await Session.open({ ...borrower, pool: extra.pool, signal: turn });
      } catch (error) {
        if (error !== turn.reason) throw error;
      }
    }
  }
}

const unanswered = (milliseconds: number): SeriatimError =>
  new SeriatimError('DEADLINE', `the database has not answered for ${milliseconds} ms; look for a lock`, {
    outcome: 'unknown',
  });
