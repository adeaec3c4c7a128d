import type { SmallCalls } from '@seriatim/protocol';
import {
  abortSignal,
  type Checks,
  callback,
  duration,
  fields,
  milliseconds,
  object,
  optional,
  options as optionsOf,
} from '../contracts/arguments.ts';
import { SeriatimError, type SeriatimErrorCode } from '../contracts/error.ts';
import type { BrokerConnection, IncomingStream } from '../contracts/ports.ts';
import { emitWarning } from '../contracts/standard-error.ts';
import {
  type CallOptions,
  ClusterConnection,
  type ConnectOptions,
  sharedCluster,
} from './cluster-connection.ts';
import { RequestSender } from './request-sender.ts';

/** Options of a call that creates something. */
export interface CreateOptions extends CallOptions {
  /**
   * Called if the topic or subscription already exists with other settings, which stay unchanged.
   * `hint` says how to change the settings.
   * @defaultValue the hint goes to `process.emitWarning`
   */
  readonly onHint?: ((hint: string) => void) | undefined;
}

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

export const createOptions: (given: unknown) => CreateOptions = optionsReader<CreateOptions>({
  ...CALL_OPTIONS,
  onHint: optional(callback()),
});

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

/** Passes the broker's hint on, if it gave one. */
export function tellHint(hint: string, { onHint }: CreateOptions): void {
  if (hint === '') return;
  if (onHint === undefined) emitWarning(hint, 'SeriatimWarning');
  else onHint(hint);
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

  /** A subclass can replace `cluster`, so this is made for each call. */
  get #sender(): RequestSender {
    return new RequestSender(this.cluster);
  }

  /** See {@link RequestSender.call}. */
  protected call<Name extends keyof SmallCalls>(
    name: Name,
    request: SmallCalls[Name][0],
    options: CallOptions,
  ): Promise<SmallCalls[Name][1]> {
    return this.#sender.call(name, request, options);
  }

  /** See {@link RequestSender.once}. */
  protected once<Name extends keyof SmallCalls>(
    name: Name,
    request: SmallCalls[Name][0],
    options: CallOptions,
  ): Promise<SmallCalls[Name][1]> {
    return this.#sender.once(name, request, options);
  }

  /** See {@link RequestSender.remove}. */
  protected remove<Name extends keyof SmallCalls>(
    name: Name,
    request: SmallCalls[Name][0],
    options: CallOptions,
    missing: SeriatimErrorCode,
    onAnswer?: (answer: SmallCalls[Name][1]) => void,
  ): Promise<void> {
    return this.#sender.remove(name, request, options, missing, onAnswer);
  }

  /** See {@link RequestSender.majorityView}. */
  protected majorityView<Name extends keyof SmallCalls>(
    name: Name,
    request: SmallCalls[Name][0],
    options: CallOptions,
    reachedIn?: (answer: SmallCalls[Name][1]) => readonly boolean[],
  ): Promise<SmallCalls[Name][1]> {
    return this.#sender.majorityView(name, request, options, reachedIn);
  }

  /** See {@link RequestSender.items}. */
  protected items<Page, Item>(
    name: string,
    topic: string,
    options: CallOptions,
    open: (connection: BrokerConnection) => IncomingStream<Page>,
    itemsOf: (page: Page) => readonly Item[],
    keyOf?: (item: Item) => string,
  ): AsyncGenerator<Item, void, void> {
    return this.#sender.items(name, topic, options, open, itemsOf, keyOf);
  }
}

/** Throws if the broker's answer lacks a required part. */
export function present<T>(value: T | null, name: string): T {
  if (value !== null) return value;
  throw new SeriatimError('INTERNAL', `the broker's answer has no data for ${name}`, { outcome: 'unknown' });
}
