import { RefusalError } from '@seriatim/protocol';
import type { ClusterConnection } from '../connection/cluster-connection.ts';
import { requireFeatureLevel } from '../connection/feature-level.ts';
import { SeriatimError, toSeriatimError, UnreachableError } from '../contracts/error.ts';
import type { IncomingStream } from '../contracts/ports.ts';
import { RecentMap } from '../runtime/recent-map.ts';

/** After this time, a call checks its subscription again. Somebody may have deleted it. */
const VALID_MILLISECONDS = 10 * 60_000;

interface RunningCheck {
  /** Monotonic milliseconds. */
  readonly deadline: number;
  readonly problem: Promise<SeriatimError | null>;
}

/**
 * Finds out whether a subscription can answer calls, so that no message is stored in vain. It makes
 * a wait without receipts. For that, the node checks the right, the steps, and that the
 * subscription's start is stored.
 */
export class SubscriptionChecks {
  readonly #cluster: ClusterConnection;
  /** When each passed check expires, in monotonic milliseconds. */
  readonly #passed = new RecentMap<number>();
  readonly #running = new Map<string, RunningCheck>();
  #generation = 0;

  constructor(cluster: ClusterConnection) {
    this.#cluster = cluster;
  }

  /** Gives the reason to refuse a call, or null. The promise never rejects. */
  problem(topic: string, subscription: string, deadline: number): Promise<SeriatimError | null> | null {
    const { clock, identity } = this.#cluster;
    if (this.#generation !== identity.generation) this.#passed.clear();
    this.#generation = identity.generation;
    if (clock.now() < (this.#passed.get(keyOf(topic, subscription)) ?? 0)) return null;
    return this.#await(topic, subscription, deadline);
  }

  /** Makes the next call check again. */
  forget(topic: string, subscription: string): void {
    this.#passed.delete(keyOf(topic, subscription));
  }

  /** Calls share a check. If it gives up at another call's deadline, this call begins a new one. */
  async #await(topic: string, subscription: string, deadline: number): Promise<SeriatimError | null> {
    for (;;) {
      const check =
        this.#running.get(keyOf(topic, subscription)) ?? this.#begin(topic, subscription, deadline);
      const problem = await check.problem;
      if (problem?.retryable !== true || check.deadline >= deadline) return problem;
      if (this.#cluster.clock.now() >= deadline) return problem;
    }
  }

  #begin(topic: string, subscription: string, deadline: number): RunningCheck {
    const key = keyOf(topic, subscription);
    const passed = (): null => {
      this.#passed.set(key, this.#cluster.clock.now() + VALID_MILLISECONDS);
      return null;
    };
    const problem = this.#ask(topic, subscription, deadline)
      .then(passed, (error) => nothingSent(error, subscription))
      .finally(() => this.#running.delete(key));
    const check = { deadline, problem };
    this.#running.set(key, check);
    return check;
  }

  async #ask(topic: string, name: string, deadline: number): Promise<void> {
    const limit = () => ({ timeout: deadline - this.#cluster.clock.now() });
    await this.#cluster.retrying('GetCapabilities', limit(), ({ connection, timeoutMilliseconds }) =>
      requireFeatureLevel(connection, timeoutMilliseconds),
    );
    await this.#cluster.retrying('AwaitReplies', limit(), ({ connection, timeoutMilliseconds }) => {
      const stream = connection.awaitReplies?.({ topic, name, receipts: [], timeoutMs: 0 });
      if (stream === undefined) throw new RefusalError('UNSUPPORTED', 'this transport has no awaitReplies');
      return this.#endOf(stream, timeoutMilliseconds);
    });
  }

  /** A stream has no timeout of its own. */
  #endOf(stream: IncomingStream<unknown>, milliseconds: number): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const giveUp = (): void => {
        reject(new UnreachableError('DEADLINE', 'the node did not answer in time'));
        stream.cancel();
      };
      const cancel = this.#cluster.clock.schedule(milliseconds, giveUp, 'limit');
      void stream.next().then(resolve, reject).finally(cancel);
    });
  }
}

const keyOf = (topic: string, subscription: string): string => `${subscription}/${topic}`;

function nothingSent(cause: unknown, subscription: string): SeriatimError {
  const { code, message, details } = toSeriatimError(cause);
  const lacksSteps = code === 'INVALID_SUBSCRIPTION';
  const reason = lacksSteps ? `subscription "${subscription}" has no steps, so it can't reply` : message;
  return new SeriatimError(code, `${reason}; nothing was sent`, { details, cause });
}
