import {
  abortSignal,
  type Checks,
  duration,
  fields,
  milliseconds,
  object,
  optional,
  options as optionsOf,
} from '../contracts/arguments.ts';
import { SeriatimError } from '../contracts/error.ts';
import {
  type CallOptions,
  ClusterConnection,
  type ConnectOptions,
  sharedCluster,
} from './cluster-connection.ts';

/** The checks of {@link CallOptions}. A call whose time has run out still gets one attempt. */
export const CALL_OPTIONS: Checks<CallOptions> = {
  timeout: optional(duration(milliseconds(Number.NEGATIVE_INFINITY))),
  signal: optional(abortSignal),
};

/** Makes a function that checks and copies the last argument of a call. */
export function optionsReader<T>(checks: Checks<T>): (given: unknown) => T {
  const check = optionsOf(checks);
  return (given) => check(given, 'options');
}

export const callOptions: (given: unknown) => CallOptions = optionsReader<CallOptions>(CALL_OPTIONS);

const SHARED = fields<{ readonly cluster: ClusterConnection }>({ cluster: sharedCluster });

/**
 * Runs `begin` immediately, whereas the body of a generator would run only at the first `next`. If
 * `begin` throws, the first `next` rejects with that error.
 */
export function beginNow<T>(begin: () => AsyncGenerator<T, void, void>): AsyncGenerator<T, void, void> {
  try {
    return begin();
  } catch (error) {
    return (async function* () {
      yield await Promise.reject<T>(error);
    })();
  }
}

/**
 * The base of clients that open or share a cluster connection. Calls retry until their deadline.
 */
export abstract class ClusterClient {
  protected readonly cluster: ClusterConnection;
  readonly #ownsCluster: boolean;

  /** @hidden */
  constructor(options: ConnectOptions | { readonly cluster: ClusterConnection }) {
    this.#ownsCluster = object(options, 'options')['cluster'] === undefined;
    this.cluster = this.#ownsCluster
      ? new ClusterConnection(options as ConnectOptions)
      : SHARED(options, 'options').cluster;
  }

  /** Closes the cluster connection if this client opened it. */
  close(): void {
    if (this.#ownsCluster) this.cluster.close();
  }
}

/** Throws if the broker's answer lacks a required part. */
export function present<T>(value: T | null, name: string): T {
  if (value !== null) return value;
  throw new SeriatimError('INTERNAL', `the broker's answer has no data for ${name}`, { outcome: 'unknown' });
}
