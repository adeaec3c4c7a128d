import { RefusalError, type SmallCalls } from '@seriatim/protocol';
import {
  cancelledBy,
  isRetryable,
  SeriatimError,
  type SeriatimErrorCode,
  toSeriatimError,
} from '../contracts/error.ts';
import type { BrokerConnection, IncomingStream } from '../contracts/ports.ts';
import {
  type CallOptions,
  type ClusterConnection,
  DEFAULT_TIMEOUT_MILLISECONDS,
  isMinority,
  timeoutIn,
} from './cluster-connection.ts';
import { describeNodes } from './node-discovery.ts';
import { NO_TOPIC } from './refresh-rounds.ts';

/** How long other nodes get to answer, if the first one is cut off. */
const OTHER_VIEW_MILLISECONDS = 2_000;

/** Sends requests to a cluster. Each method has its own rule for retries. */
export class RequestSender {
  readonly cluster: ClusterConnection;

  constructor(cluster: ClusterConnection) {
    this.cluster = cluster;
  }

  /** Retries until the deadline. */
  call<Name extends keyof SmallCalls>(
    name: Name,
    request: SmallCalls[Name][0],
    options: CallOptions,
  ): Promise<SmallCalls[Name][1]> {
    return this.cluster.retrying(name, options, ({ connection, timeoutMilliseconds }) =>
      connection.call(name, request, timeoutMilliseconds, options.signal),
    );
  }

  /** Like {@link call}, but it does not retry after an attempt whose outcome is unknown. */
  once<Name extends keyof SmallCalls>(
    name: Name,
    request: SmallCalls[Name][0],
    options: CallOptions,
  ): Promise<SmallCalls[Name][1]> {
    let unknown: unknown = null;
    return this.cluster.retrying(
      name,
      options,
      async ({ connection, timeoutMilliseconds, earlierUnknown }) => {
        if (earlierUnknown) throw unknown;
        try {
          return await connection.call(name, request, timeoutMilliseconds, options.signal);
        } catch (error) {
          unknown = toSeriatimError(error);
          throw error;
        }
      },
    );
  }

  /**
   * Deletes something. `missing` is the error code for "does not exist". That error counts as
   * success after an attempt with an unknown outcome, because that attempt might have succeeded.
   * `onAnswer` is not called then.
   */
  async remove<Name extends keyof SmallCalls>(
    name: Name,
    request: SmallCalls[Name][0],
    options: CallOptions,
    missing: SeriatimErrorCode,
    onAnswer?: (answer: SmallCalls[Name][1]) => void,
  ): Promise<void> {
    let earlier = false;
    try {
      const answer = await this.cluster.retrying(
        name,
        options,
        ({ connection, timeoutMilliseconds, earlierUnknown }) => {
          earlier = earlierUnknown;
          return connection.call(name, request, timeoutMilliseconds, options.signal);
        },
      );
      onAnswer?.(answer);
    } catch (error) {
      if (!(earlier && error instanceof SeriatimError && error.code === missing)) throw error;
    }
  }

  /**
   * Asks for a description or a list. A node that is cut off takes the others for dead, and has old
   * lists. So this prefers the answer of a node that reaches a majority. `reachedIn` has a flag per
   * node. Without it, a second call asks the node whom it reaches.
   */
  async majorityView<Name extends keyof SmallCalls>(
    name: Name,
    request: SmallCalls[Name][0],
    options: CallOptions,
    reachedIn?: (answer: SmallCalls[Name][1]) => readonly boolean[],
  ): Promise<SmallCalls[Name][1]> {
    const { cluster } = this;
    const { clock, view } = cluster;
    const { signal } = options;
    const deadline = clock.now() + timeoutIn(options);
    const left = (): number => Math.min(OTHER_VIEW_MILLISECONDS, deadline - clock.now());
    const ask = async (connection: BrokerConnection, milliseconds: number) => {
      const answer = await connection.call(name, request, milliseconds, signal);
      const reached = reachedIn?.(answer) ?? (await reachedBy(connection, left(), signal));
      return { answer, isCutOff: isMinority(reached) };
    };
    const askOther = async (address: string): Promise<SmallCalls[Name][1]> => {
      const link = cluster.link(address);
      const { answer, isCutOff } = await ask(link.connection, left());
      if (!isCutOff) return answer;
      cluster.avoid(link);
      throw new Error(`${address} is cut off`);
    };
    const first = await cluster.retrying(name, options, (one) =>
      ask(one.connection, one.timeoutMilliseconds),
    );
    if (first.isCutOff && view.candidates.length === 1)
      await refreshWithin(cluster, left(), signal, NO_TOPIC);
    const asksOthers = first.isCutOff && left() > 0 && signal?.aborted !== true;
    const others = asksOthers ? view.candidates.map(askOther) : [];
    const answer = await Promise.any(others).catch(() => first.answer);
    if (signal?.aborted === true) throw cancelledBy(signal);
    return answer;
  }

  /**
   * Gives the items of a list that arrives in pages. `options` and retries apply until the first
   * page arrives. If the stream breaks later, the generator throws. With `keyOf`, it asks again
   * instead, and leaves out the items that it has given.
   */
  async *items<Page, Item>(
    name: string,
    topic: string,
    options: CallOptions,
    open: (connection: BrokerConnection) => IncomingStream<Page>,
    itemsOf: (page: Page) => readonly Item[],
    keyOf?: (item: Item) => string,
  ): AsyncGenerator<Item, void, void> {
    const given = new Set<string>();
    const nextItems = async (stream: IncomingStream<Page>): Promise<readonly Item[] | null> => {
      for (let page = await stream.next(); page !== null; page = await stream.next()) {
        const items = itemsOf(page).filter((item) => keyOf === undefined || !given.has(keyOf(item)));
        if (items.length > 0) return items;
      }
      return null;
    };
    for (;;) {
      // An attempt counts only if it brings something new. So the retries end at the timeout.
      const { stream, first } = await this.cluster.retrying(name, options, async ({ connection }) => {
        const opened = open(connection);
        try {
          return { stream: opened, first: await nextItems(opened) };
        } catch (error) {
          opened.cancel();
          throw error;
        }
      });
      try {
        for (let items = first; items !== null; items = await nextItems(stream)) {
          if (keyOf !== undefined) for (const item of items) given.add(keyOf(item));
          yield* items;
        }
        return;
      } catch (error) {
        const mayResume = keyOf !== undefined && error instanceof RefusalError && isRetryable(error.code);
        if (!mayResume) throw toSeriatimError(error, { topic });
      } finally {
        stream.cancel();
      }
    }
  }
}

/** Whether a node reaches each node of the cluster. Empty if it does not say so in time. */
async function reachedBy(
  connection: BrokerConnection,
  milliseconds: number,
  signal: AbortSignal | undefined,
): Promise<readonly boolean[]> {
  if (milliseconds <= 0) return [];
  const description = await describeNodes(connection, milliseconds, signal).catch(() => null);
  return description?.nodes.map(({ alive }) => alive) ?? [];
}

/** Waits for a refresh of the view, but at most `milliseconds`, and only until `signal` aborts. */
export function refreshWithin(
  cluster: ClusterConnection,
  milliseconds: number,
  signal: AbortSignal | undefined,
  topic: string,
): Promise<void> {
  if (milliseconds <= 0 || signal?.aborted === true) return Promise.resolve();
  return new Promise((resolve) => {
    const done = (): void => {
      cancel();
      signal?.removeEventListener('abort', done);
      resolve();
    };
    const cancel = cluster.clock.schedule(Math.min(milliseconds, DEFAULT_TIMEOUT_MILLISECONDS), done);
    signal?.addEventListener('abort', done, { once: true });
    void cluster.refresh(topic).then(done);
  });
}
