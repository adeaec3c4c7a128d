import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import {
  type DescribeClusterRequest,
  type DescribeClusterResponse,
  decodeMessage,
  encodeFetchResponse,
  encodeOrderedProduceResponse,
  encodeProduceResponse,
  type FetchRequest,
  type InitProducerResponse,
  MessageWalker,
  NO_PARTITION,
  type OpenWriterRequest,
  type OpenWriterResponse,
  type PartitionError,
  REQUEST_TYPES,
  RefusalError,
  type Route,
  TOPIC_SETTINGS,
  type TopicInfo,
  topicSettings,
  type WalkedMessages,
  type WalkedOrderedProduce,
} from '@seriatim/protocol';
import { FEATURE_LEVEL } from '../../../broker/src/meta/levels.ts';
import {
  type FakePartition,
  type FakeTopic,
  type GroupState,
  NO_GROUP,
  newGroup,
  type RunResult,
  type StoredRecord,
} from './fake-topic.ts';

/** The rules of produce in memory: routes, dense sequences, writers with their last runs. */
export class FakeBroker {
  readonly addresses: string[];
  readonly topics = new Map<string, FakeTopic>();
  /** Groups that stay where they are, in every topic. */
  readonly pinned = new Set<string>();
  readonly asleep = new Set<string>();
  /** The nodes can't confirm that they know every topic. */
  behind = false;
  readonly #walker = new MessageWalker();
  #producers = 0;
  #topicIds = 0;
  initProducerCalls = 0;
  /** Most groups of a topic; a named producer is refused further ones. */
  groupsMax: number = Number.POSITIVE_INFINITY;
  /** What GetCapabilities answers. */
  requestTypes: readonly number[] = Object.values(REQUEST_TYPES);
  readonly named = new Map<
    string,
    { readonly producerId: number; readonly epoch: number; readonly instance: string }
  >();
  readonly openings: OpenWriterRequest[] = [];
  /** What GetCapabilities and InitProducer report. */
  featureLevel = FEATURE_LEVEL;
  /** Behind gRPC, ListTopics is never answered. */
  stalled = false;
  /** Requests per node, for tests of where things are sent. */
  readonly requests: { readonly node: number; readonly walked: WalkedOrderedProduce }[] = [];

  constructor(addresses: readonly string[]) {
    this.addresses = [...addresses];
  }

  createTopic(name: string, partitions: number, replicas = 1): TopicInfo {
    const existing = this.topics.get(name)?.info;
    if (existing?.replicas === replicas) return existing;
    if (existing !== undefined) throw new RefusalError('TOPIC_EXISTS', `topic ${name} exists`);
    if (partitions < 1)
      throw new RefusalError('INVALID_PARTITION_COUNT', `partitions: ${partitions} (1 to 1024)`);
    const info = {
      name,
      id: ++this.#topicIds,
      partitions,
      replicas,
      holdTimers: 0,
      idWindowMs: TOPIC_SETTINGS.idWindowMs.default,
      ...topicSettings((setting) => TOPIC_SETTINGS[setting].default),
    };
    this.topics.set(name, {
      info,
      partitions: Array.from({ length: partitions }, (_, index) => ({
        leader: index % this.addresses.length,
        records: [],
      })),
      groups: new Map(),
    });
    return info;
  }

  topic(name: string): FakeTopic {
    const topic = this.topics.get(name);
    if (topic !== undefined) return topic;
    if (this.behind) throw new RefusalError('NOT_READY', 'the node may be behind');
    throw new RefusalError('UNKNOWN_TOPIC', `topic ${name} does not exist`);
  }

  partition(topic: string, partition: number): FakePartition {
    const found = this.topic(topic).partitions[partition];
    if (found === undefined)
      throw new RefusalError('UNKNOWN_PARTITION', `${topic} has no partition ${partition}`);
    return found;
  }

  initProducer(): InitProducerResponse {
    this.initProducerCalls++;
    return { producerId: ++this.#producers, epoch: 1, featureLevel: this.featureLevel };
  }

  openWriter(request: OpenWriterRequest): OpenWriterResponse {
    this.openings.push(request);
    const { producerName, groups, instance } = request;
    const topic = this.topic(request.topic);
    const known = this.named.get(producerName) ?? { producerId: ++this.#producers, epoch: 0, instance: '' };
    const nothing = {
      partitions: [],
      partitionErrors: [],
      lastProducerSequences: [],
      lastGroupSequences: [],
    };
    if (request.epoch === 0 && known.instance !== instance && known.epoch !== request.previousEpoch) {
      return { ...nothing, producerId: known.producerId, epoch: known.epoch, opened: false };
    }
    if (request.epoch !== 0 && request.epoch < known.epoch) {
      throw new RefusalError('PRODUCER_FENCED', `epoch ${known.epoch} was opened`);
    }
    const opens = request.epoch === 0 && known.instance !== instance;
    const { producerId } = known;
    const writer = opens
      ? { producerId, epoch: known.epoch + 1, instance }
      : { producerId, epoch: known.epoch, instance: known.instance };
    this.named.set(producerName, writer);
    const refused: number[] = [];
    const states = groups.map((group, index) => {
      if (topic.groups.size < this.groupsMax || topic.groups.has(group))
        return this.#groupState(topic, group);
      refused.push(index);
      return NO_GROUP;
    });
    const leaderless = (partition: number): boolean => (topic.partitions[partition]?.leader ?? -1) < 0;
    const lost = states.flatMap((state, index) =>
      state !== NO_GROUP && leaderless(state.partition) ? [index] : [],
    );
    const error = {
      notApplied: true,
      leaderAddress: '',
      currentSequence: 0,
    };
    return {
      producerId,
      epoch: writer.epoch,
      opened: true,
      partitionErrors: [
        { ...error, partition: 0, code: 'NO_LEADER', message: 'no leader', messageIndexes: lost },
        {
          ...error,
          partition: NO_PARTITION,
          code: 'TOO_MANY_GROUPS',
          message: 'full',
          messageIndexes: refused,
        },
      ].filter(({ messageIndexes }) => messageIndexes.length > 0),
      partitions: states.map(({ partition }) => partition),
      lastProducerSequences: states.map(({ writers }) => writers.get(writer.producerId)?.last ?? 0),
      lastGroupSequences: states.map(({ lastSequence }) => lastSequence),
    };
  }

  /** A plain Produce. */
  produce(request: Buffer): Buffer {
    const walked = this.#walker.produce(Buffer.from(request));
    const { records } = this.partition(walked.topic, walked.partition);
    const baseOffset = records.length;
    for (let index = 0; index < walked.count; index++)
      this.#store(walked.partition, records, walked, index, '', 0, 0);
    const { partition, count: messages } = walked;
    return encodeProduceResponse({ partition, baseOffset, messages, timestampMs: 1 });
  }

  #groupState(topic: FakeTopic, group: string): GroupState {
    let state = topic.groups.get(group);
    if (state === undefined) {
      state = newGroup(topic.groups.size % topic.partitions.length);
      topic.groups.set(group, state);
    }
    return state;
  }

  /** Later messages of the group are stored in another partition. */
  moveGroup(topic: string, group: string, partition: number): void {
    const state = this.#groupState(this.topic(topic), group);
    state.partition = partition;
    state.routeEpoch++;
  }

  #store(
    partition: number,
    records: StoredRecord[],
    walked: WalkedMessages,
    index: number,
    group: string,
    sequence: number,
    routeEpoch: number,
  ): void {
    const bytes = Buffer.from(walked.buffer.subarray(walked.starts[index], walked.ends[index]));
    const lengthBytes = bytes.length < 130 ? 1 : bytes.length < 16_388 ? 2 : 3;
    const message = decodeMessage(bytes, 1 + lengthBytes, bytes.length);
    records.push({ partition, offset: records.length, group, sequence, routeEpoch, bytes, message });
  }

  /** The records of a group in the order of their sequences. */
  group(topic: string, group: string): readonly string[] {
    return this.#records(topic, group).map((record) => record.message.value.toString());
  }

  #records(topic: string, group: string): readonly StoredRecord[] {
    const records = this.topic(topic).partitions.flatMap((partition) => partition.records);
    return records.filter((record) => record.group === group).sort((a, b) => a.sequence - b.sequence);
  }

  describe(
    { nodesOnly, leadersOf = [] }: DescribeClusterRequest = { nodesOnly: false },
  ): DescribeClusterResponse {
    const topics = [...this.topics].filter(([name]) => !nodesOnly || leadersOf.includes(name));
    return {
      clusterId: 'fake',
      metaIndex: 1,
      notServing: '',
      nodes: this.addresses.map((address, index) => ({
        id: index + 1,
        address,
        alive: true,
        pid: process.pid,
      })),
      meta: { leader: 1, term: 1 },
      partitions: topics.flatMap(([topic, { partitions }]) =>
        partitions.map(({ leader, records }, partition) => ({
          topic,
          partition,
          leader: leader + 1,
          term: 1,
          replicas: this.addresses.map((_, index) => index + 1),
          highWatermark: records.length,
          lowWatermark: 0,
          silent: false,
          replicaStates: this.addresses.map((_, index) => ({ node: index + 1, behind: 0, reason: '' })),
          groups: this.#groupCount(topic, partition, false),
          sleepingGroups: this.#groupCount(topic, partition, true),
        })),
      ),
    };
  }

  #groupCount(topic: string, partition: number, asleep: boolean): number {
    return [...this.topic(topic).groups].filter(
      ([group, state]) => state.partition === partition && this.asleep.has(group) === asleep,
    ).length;
  }

  route(topicName: string, group: string): Route {
    const state = this.topic(topicName).groups.get(group);
    if (state === undefined)
      throw new RefusalError('UNKNOWN_GROUP', `group ${group} has no route in ${topicName}`);
    const leader = this.partition(topicName, state.partition).leader + 1;
    const { partition, lastSequence } = state;
    const fixed = {
      epoch: 1,
      lastAccessMs: 1_700_000_000_000,
      pinned: this.pinned.has(group),
      asleep: this.asleep.has(group),
      silent: false,
    };
    return { topic: topicName, group, partition, leader, lastSequence, ...fixed };
  }

  /** Handles a request that reached `node`. */
  orderedProduce(node: number, request: Buffer): Buffer {
    const walked = this.#walker.orderedProduce(Buffer.from(request));
    this.requests.push({ node, walked });
    const topic = this.topic(walked.topic);
    const { count } = walked;
    const columns = () => new Array<number>(count).fill(0);
    const statuses = columns();
    const partitions = columns();
    const offsets = columns();
    const sequences = columns();
    const errors: PartitionError[] = [];
    const took = new Map<number, number>();
    let first = 0;
    for (const [run, length] of (walked.producerId === 0 ? columns().fill(1) : walked.runLengths).entries()) {
      const result = this.#appendRun(topic, walked, run, first, length);
      const indexes = Array.from({ length }, (_, step) => first + step);
      if ('code' in result) {
        errors.push({ currentSequence: 0, ...result, notApplied: true, messageIndexes: indexes });
        for (const index of indexes) statuses[index] = 2;
      } else {
        const { partition } = topic.groups.get(groupOf(walked, first)) as GroupState;
        took.set(partition, (took.get(partition) ?? 0) + length);
        indexes.forEach((index, step) => {
          statuses[index] = result.duplicate ? 1 : 0;
          partitions[index] = partition;
          offsets[index] = result.offset + step;
          sequences[index] = result.sequence + step;
        });
      }
      first += length;
    }
    return encodeOrderedProduceResponse({
      partitionResponses: [...took].map(([partition, messages]) => ({
        partition,
        messages,
        baseOffset: 0,
        timestampMs: 1_700_000_000_000,
        leader: (topic.partitions[partition] as FakePartition).leader + 1,
      })),
      partitionErrors: errors,
      totalMessages: count,
      successfulMessages: statuses.filter((status) => status < 2).length,
      statuses,
      partitions,
      offsets,
      sequences,
    });
  }

  #appendRun(
    topic: FakeTopic,
    walked: WalkedOrderedProduce,
    run: number,
    first: number,
    length: number,
  ): RunResult {
    const group = groupOf(walked, first);
    const state = this.#groupState(topic, group);
    const partition = topic.partitions[state.partition] as FakePartition;
    if (partition.leader < 0) {
      return { code: 'NO_LEADER', message: 'no leader', partition: state.partition, leaderAddress: '' };
    }
    const newest = [...this.named.values()].find(({ producerId }) => producerId === walked.producerId);
    if (newest !== undefined && walked.producerEpoch < newest.epoch) {
      const message = `epoch ${newest.epoch} was opened`;
      return { code: 'PRODUCER_FENCED', message, partition: state.partition, leaderAddress: '' };
    }
    const bytes = walked.buffer.subarray(walked.starts[first], walked.ends[first + length - 1]);
    const checksum = crc32(bytes);
    const firstSequence = walked.runSequences[run] ?? 0;
    let writer = state.writers.get(walked.producerId);
    const known = writer?.runs.get(firstSequence);
    if (walked.producerId !== 0 && known !== undefined) {
      if (known.count === length && known.checksum === checksum) return { ...known, duplicate: true };
      return { code: 'SEQUENCE_GAP', message: 'another run', partition: state.partition, leaderAddress: '' };
    }
    if (walked.producerId !== 0 && firstSequence !== (writer?.last ?? 0) + 1) {
      const code = writer === undefined ? 'WRITER_UNKNOWN' : 'SEQUENCE_GAP';
      const message = `sequence ${firstSequence} after ${writer?.last ?? 0}`;
      return { code, message, partition: state.partition, leaderAddress: '' };
    }
    const expected = walked.runExpectedSequences[run] ?? 0;
    if (expected !== 0 && expected !== state.lastSequence + 1) {
      const error = {
        code: 'SEQUENCE_CONFLICT',
        message: 'another sequence',
        currentSequence: state.lastSequence,
      };
      return { ...error, partition: state.partition, leaderAddress: '' };
    }
    const stored = {
      first: firstSequence,
      count: length,
      checksum,
      offset: partition.records.length,
      sequence: state.lastSequence + 1,
    };
    if (writer === undefined) {
      writer = { last: 0, runs: new Map() };
      state.writers.set(walked.producerId, writer);
    }
    writer.last = firstSequence + length - 1;
    writer.runs.set(firstSequence, stored);
    for (let index = first; index < first + length; index++) {
      const sequence = ++state.lastSequence;
      this.#store(state.partition, partition.records, walked, index, group, sequence, state.routeEpoch);
    }
    return { ...stored, duplicate: false };
  }

  /** What a Fetch reads: a partition's records, or those of a group in all partitions. */
  log({ topic, partition, group, followGroup }: FetchRequest): readonly StoredRecord[] {
    return followGroup ? this.#records(topic, group) : this.partition(topic, partition).records;
  }

  /** Responses of a Fetch: two records each; null where the stream waits for more. */
  fetch(request: FetchRequest, from: number): { readonly bytes: Buffer; readonly next: number } | null {
    const { group } = request;
    const log = this.log(request);
    if (from > log.length) throw new RefusalError('OFFSET_OUT_OF_RANGE', `offset ${from} of ${log.length}`);
    const [head, second] = log.slice(from).filter((record) => group === '' || record.group === group);
    if (head === undefined) return null;
    const rest = second?.partition === head.partition ? [head, second] : [head];
    const bytes = encodeFetchResponse(
      {
        partition: head.partition,
        baseOffset: head.offset,
        highWatermark: this.partition(request.topic, head.partition).records.length,
        runLengths: rest.map(() => 1),
        runSequences: rest.map((record) => record.sequence),
        runRouteEpochs: rest.map((record) => record.routeEpoch),
        runTimestampsMs: rest.map((record) => 1_700_000_000_000 + record.offset),
        runOffsets: group === '' ? [] : rest.map((record) => record.offset),
        routeEpoch: request.followGroup ? head.routeEpoch : 0,
        history: 'a',
      },
      rest.map((record) => record.bytes),
    );
    return { bytes, next: log.indexOf(rest.at(-1) ?? head) + 1 };
  }
}

const groupOf = (walked: WalkedOrderedProduce, index: number): string =>
  walked.buffer.toString('utf8', walked.groupStarts[index], walked.groupEnds[index]);
