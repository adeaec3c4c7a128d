import type { EventEmitter } from 'node:events';
import { RefusalError } from '@seriatim/protocol';
import type { ClusterConnection } from '../connection/cluster-connection.ts';
import { requireFeatureLevel } from '../connection/feature-level.ts';
import { type SeriatimError, toSeriatimError } from '../contracts/error.ts';
import { emitSafely } from '../runtime/emit-safely.ts';
import { randomWord } from '../runtime/random-word.ts';
import type { ProducerIdentity } from './lane.ts';
import type { ProducerConfig } from './producer-config.ts';
import type { ProducerEvents } from './producer-events.ts';
import type { ProducerLanes } from './producer-lanes.ts';

type IssuedIdentity = Omit<ProducerIdentity, 'generation'>;

/** Not idempotent: the broker keeps no sequence of these messages. */
const ANONYMOUS: IssuedIdentity = { producerId: 0, epoch: 0 };
/**
 * Timeout of one request for an id, and how long it is retried before the producer checks whether
 * it still needs one.
 */
const ATTEMPT_MILLISECONDS = 1000;
const ROUND_MILLISECONDS = 5000;

/**
 * Gets the producer's identity when it is first needed, and a new one when a lane can't continue
 * with it. The identity of a named producer is replaced only in a new cluster.
 */
export class IdentitySource {
  readonly #cluster: ClusterConnection;
  readonly #config: ProducerConfig;
  readonly #lanes: ProducerLanes;
  readonly #events: EventEmitter<ProducerEvents>;
  /**
   * Identifies this process when it opens its name, so that a retry does not take another epoch.
   */
  readonly #instance: string;
  #newestEpoch = 0;
  /** The generation of the cluster whose feature level was checked last. */
  #checkedGeneration: number | null = null;
  #current: ProducerIdentity | null = null;
  #asking: Promise<SeriatimError | null> | null = null;

  constructor(
    cluster: ClusterConnection,
    config: ProducerConfig,
    lanes: ProducerLanes,
    events: EventEmitter<ProducerEvents>,
  ) {
    this.#cluster = cluster;
    this.#config = config;
    this.#lanes = lanes;
    this.#events = events;
    this.#instance = randomWord(cluster.clock);
  }

  /** Null until the current cluster has given one. */
  get current(): ProducerIdentity | null {
    if (this.#current !== null && this.#current.generation !== this.#cluster.identity.generation) {
      this.#current = null;
      this.#newestEpoch = 0;
    }
    return this.#current;
  }

  /**
   * Resolves with the identity. Rejects if there is none at `deadline` (monotonic milliseconds), or
   * never will be.
   */
  async whenKnown(deadline: number): Promise<ProducerIdentity> {
    while (this.current === null) {
      const error = await this.renew(null);
      const over = this.#cluster.closed || this.#cluster.clock.now() >= deadline;
      if (error !== null && (over || !error.retryable)) throw error;
    }
    return this.current;
  }

  /**
   * Gets a new identity, unless the current one already differs from `spoiled`. Resolves with the
   * error, or null. Only one request is in flight at a time.
   */
  renew(spoiled: ProducerIdentity | null): Promise<SeriatimError | null> {
    const keeps = this.#config.producerName !== null || this.current !== spoiled;
    if (this.current !== null && keeps) return Promise.resolve(null);
    this.#asking ??= this.#replace().finally(() => {
      this.#asking = null;
    });
    return this.#asking;
  }

  async #replace(): Promise<SeriatimError | null> {
    try {
      const { generation } = this.#cluster.identity;
      const identity = await this.#ask();
      this.#current = { ...identity, generation };
      this.#lanes.obstacle = null;
      const { producerId, epoch } = identity;
      if (identity !== ANONYMOUS && this.current !== null)
        emitSafely(this.#events, 'identity', { producerId, epoch });
      return null;
    } catch (error) {
      const failure = toSeriatimError(error);
      this.#lanes.obstacle = failure;
      return failure;
    }
  }

  async #ask(): Promise<IssuedIdentity> {
    const { idempotent, producerName } = this.#config;
    if (idempotent && producerName !== null) {
      // An opening fences the running instance, so it waits for the check.
      await this.#checkLevel();
      return this.#open(producerName);
    }
    // Both requests run at the same time, so that the first message waits less.
    const checked = this.#checkLevel();
    const identity = idempotent ? this.#init().catch(toSeriatimError) : ANONYMOUS;
    await checked;
    const known = await identity;
    if (known instanceof Error) throw known;
    return known;
  }

  async #checkLevel(): Promise<void> {
    const { generation } = this.#cluster.identity;
    if (this.#checkedGeneration === generation) return;
    await this.#cluster.retrying('GetCapabilities', { timeout: ROUND_MILLISECONDS }, ({ connection }) =>
      requireFeatureLevel(connection, ATTEMPT_MILLISECONDS),
    );
    this.#checkedGeneration = generation;
  }

  #init(): Promise<IssuedIdentity> {
    const limits = { timeout: ROUND_MILLISECONDS };
    return this.#cluster.retrying('InitProducer', limits, async ({ connection }) => {
      try {
        const { producerId, epoch } = await connection.call('InitProducer', {}, ATTEMPT_MILLISECONDS);
        return { producerId, epoch };
      } catch (error) {
        // Stored at once, so that a call that times out meanwhile can say why.
        this.#lanes.obstacle = toSeriatimError(error);
        throw error;
      }
    });
  }

  /**
   * Takes the name over from the newest instance. A partition that can't be fenced now is fenced
   * when the producer asks for its first group there.
   */
  async #open(producerName: string): Promise<IssuedIdentity> {
    const limits = { timeout: ROUND_MILLISECONDS };
    const question = { producerName, epoch: 0, producerId: 0, groups: [], instance: this.#instance };
    return this.#cluster.retrying('OpenWriter', limits, async ({ connection }) => {
      // The request needs a topic; any one will do.
      const [topic = ''] = this.#lanes.topics.keys();
      const request = { ...question, topic, previousEpoch: this.#newestEpoch };
      const { producerId, epoch, opened } = await connection.call('OpenWriter', request, ROUND_MILLISECONDS);
      if (opened) return { producerId, epoch };
      this.#newestEpoch = epoch;
      throw new RefusalError(
        'NOT_READY',
        `epoch ${epoch} of producer "${producerName}" was opened meanwhile`,
      );
    });
  }
}
