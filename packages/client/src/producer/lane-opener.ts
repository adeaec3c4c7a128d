import {
  type ErrorCode,
  NO_PARTITION,
  type OpenWriterResponse,
  type PartitionError,
  RefusalError,
} from '@seriatim/protocol';
import type { ClusterConnection } from '../connection/cluster-connection.ts';
import {
  isRetryable,
  replacedCluster,
  SeriatimError,
  type SeriatimErrorCode,
  toSeriatimError,
} from '../contracts/error.ts';
import { Backoff } from '../runtime/backoff.ts';
import { RecentMap } from '../runtime/recent-map.ts';
import type { IdentitySource } from './identity-source.ts';
import type { Lane, ProducerIdentity, TopicLanes } from './lane.ts';
import type { ProducerLanes } from './producer-lanes.ts';
import { errorsByMessage } from './settlement.ts';

/** Maximum number of groups in one request. */
const GROUPS_MAX = 1000;
/**
 * Timeout of one request, and how long it is retried before the opener checks whether its lanes
 * still need it.
 */
const ATTEMPT_MILLISECONDS = 5000;
const ROUND_MILLISECONDS = 10_000;

/** The position of a named producer in a group. */
export interface GroupPosition {
  readonly group: string;
  readonly partition: number;
  /**
   * Number of this producer's messages that the group has stored; 0: none. Continue with the next
   * one. It is 0 again after the group has ended. `schedule` and `cancelTimer` count as messages.
   */
  readonly lastProducerSequence: number;
  /** The group's last sequence, whoever sent it; 0: none. */
  readonly lastGroupSequence: number;
}

/**
 * Asks the broker for the position of a named producer in each group, before the group's first
 * message. One request asks for many groups. The answer stays true, because the broker then refuses
 * messages of older processes with that name.
 */
export class LaneOpener {
  readonly #cluster: ClusterConnection;
  readonly #lanes: ProducerLanes;
  readonly #identities: IdentitySource;
  readonly #producerName: string;
  readonly #waiting = new Map<TopicLanes, Set<Lane>>();
  /** Topics for which all partitions were asked to fence, with the cluster's generation then. */
  readonly #fenced = new RecentMap<number>();
  readonly #backoff: Backoff;

  constructor(
    cluster: ClusterConnection,
    lanes: ProducerLanes,
    identities: IdentitySource,
    producerName: string,
  ) {
    this.#cluster = cluster;
    this.#lanes = lanes;
    this.#identities = identities;
    this.#producerName = producerName;
    this.#backoff = new Backoff(cluster.backoff, cluster.clock);
  }

  /** Gets the lane's sequence from the broker, and makes the lane ready. */
  open(lane: Lane): void {
    const waiting = this.#waiting.get(lane.topic);
    if (waiting !== undefined) waiting.add(lane);
    else {
      const lanes = new Set([lane]);
      this.#waiting.set(lane.topic, lanes);
      void this.#openAll(lane.topic, lanes);
    }
  }

  /**
   * Gives the producer's position in each group, in the order of `groups`. Throws a SeriatimError.
   */
  async positions(
    topic: string,
    groups: readonly string[],
    timeoutMilliseconds: number,
  ): Promise<GroupPosition[]> {
    const { clock } = this.#cluster;
    const deadline = clock.now() + timeoutMilliseconds;
    const identity = await this.#identities.whenKnown(deadline);
    const positions: GroupPosition[] = [];
    for (let at = 0; at < groups.length; at += GROUPS_MAX) {
      const asked = groups.slice(at, at + GROUPS_MAX);
      const answer = await this.#ask(topic, identity, asked, Math.max(1, deadline - clock.now()), true);
      positions.push(...asked.map((group, index) => positionOf(answer, group, index)));
    }
    return positions;
  }

  async #openAll(topic: TopicLanes, waiting: Set<Lane>): Promise<void> {
    let pause = 0;
    while (waiting.size > 0 && !this.#cluster.closed) {
      // Waits at least one turn of the event loop, so that one request can ask for many lanes.
      await this.#cluster.sleep(pause);
      pause = await this.#openSome(topic, waiting);
    }
    this.#waiting.delete(topic);
  }

  /** Opens some of the waiting lanes. Returns the pause before the next ones. */
  async #openSome(topic: TopicLanes, waiting: Set<Lane>): Promise<number> {
    const lanes: Lane[] = [];
    for (const lane of waiting) {
      if (lane.idle) waiting.delete(lane);
      else if (lanes.push(lane) === GROUPS_MAX) break;
    }
    const identity = this.#identities.current;
    if (lanes.length === 0) return 0;
    if (identity === null) {
      // The cluster is new. The send loop gets an identity, and opens these lanes again.
      for (const lane of lanes) {
        waiting.delete(lane);
        this.#lanes.ready(lane);
      }
      return 0;
    }
    const groups = lanes.map(({ group }) => group);
    let answer: OpenWriterResponse;
    try {
      answer = await this.#ask(topic.name, identity, groups, ROUND_MILLISECONDS, false);
    } catch (error) {
      return this.#failed(lanes, waiting, toSeriatimError(error));
    }
    const errors = errorsByMessage(answer.partitionErrors);
    let obstacle: PartitionError | null = null;
    for (const [index, lane] of lanes.entries()) {
      const error = errors.get(index);
      if (error !== undefined && isRetryable(error.code)) {
        obstacle = error;
        continue;
      }
      waiting.delete(lane);
      if (error !== undefined) {
        this.#lanes.failUnopened(lane, errorOf(error, lane.group));
        continue;
      }
      const { partition, lastProducerSequence } = positionOf(answer, lane.group, index);
      lane.partition = partition;
      lane.begin(identity, lastProducerSequence + 1);
      this.#lanes.ready(lane);
    }
    this.#lanes.obstacle = obstacle;
    if (obstacle !== null) return this.#backoff.failed();
    this.#backoff.succeeded();
    return 0;
  }

  #failed(lanes: readonly Lane[], waiting: Set<Lane>, error: SeriatimError): number {
    this.#lanes.obstacle = error;
    if (error.retryable || error.code === 'CLOSED') return this.#backoff.failed();
    for (const lane of lanes) waiting.delete(lane);
    if (error.code === 'PRODUCER_FENCED') this.#lanes.fence(error);
    else for (const lane of lanes) this.#lanes.failUnopened(lane, error);
    return 0;
  }

  /** With `strict` it throws errors of single partitions, after retries if they are retryable. */
  async #ask(
    topic: string,
    { producerId, epoch, generation }: ProducerIdentity,
    groups: readonly string[],
    timeoutMilliseconds: number,
    strict: boolean,
  ): Promise<OpenWriterResponse> {
    const writer = { producerName: this.#producerName, producerId, epoch, instance: '', previousEpoch: 0 };
    const request = { ...writer, topic, groups };
    const limits = { timeout: timeoutMilliseconds };
    const fence = this.#fenced.get(topic) === generation ? [] : [{ ...request, groups: [] }];
    let last: OpenWriterResponse | null = null;
    for (const one of [...fence, request]) {
      last = await this.#cluster.retrying('OpenWriter', limits, async ({ connection }) => {
        if (generation !== this.#cluster.identity.generation) throw replacedCluster('not-applied');
        const answer = await connection.call(
          'OpenWriter',
          one,
          Math.min(timeoutMilliseconds, ATTEMPT_MILLISECONDS),
        );
        const [error] = one === request && strict ? answer.partitionErrors : [];
        // A RefusalError, so that `retrying` tries again if the code is retryable.
        if (error !== undefined) throw new RefusalError(error.code as ErrorCode, error.message);
        return answer;
      });
    }
    this.#fenced.set(topic, generation);
    return last as OpenWriterResponse;
  }
}

const positionOf = (answer: OpenWriterResponse, group: string, index: number): GroupPosition => ({
  group,
  partition: answer.partitions[index] ?? -1,
  lastProducerSequence: answer.lastProducerSequences[index] ?? 0,
  lastGroupSequence: answer.lastGroupSequences[index] ?? 0,
});

const errorOf = ({ code, message, partition }: PartitionError, group: string): SeriatimError =>
  new SeriatimError(code as SeriatimErrorCode, message, {
    details: partition === NO_PARTITION ? { group } : { group, partition },
  });
