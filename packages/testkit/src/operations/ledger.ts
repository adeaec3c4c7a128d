import type { OpenPartition } from '@seriatim/broker/internal';
import type { NodeId } from '@seriatim/multiraft';
import type { TopicSettings } from '@seriatim/protocol';
import type { ServingNode, SimulatedCluster } from '../nodes/simulated-cluster.ts';
import { readMessages, type StoredMessage } from '../nodes/stored-messages.ts';
import type { Knowledge, Period } from './knowledge.ts';
import { SleepWatch } from './sleep-watch.ts';

export const ORDERS = 'orders';
export const DEAD_LETTERS = 'dead';
/** A deletion hides messages, so the ledger does not read those of this topic. */
export const USERS = 'users';
/** Topics whose names begin so are deleted and created again. The ledger does not follow them. */
export const REUSED = 'reused';
/** The topic of sends with ids, and the topic to which its steps emit. */
export const CALLS = 'calls';
export const CALL_EFFECTS = 'call-effects';
/** The value of a timer's message begins with this word, and not with a number. */
export const TIMEOUT = 'timeout';

/** A message that a partition has committed. */
export interface Stored extends Omit<StoredMessage, 'headers'> {
  readonly topic: string;
  /** It begins with a number that rises with each message sent. */
  readonly value: string;
  /** For a dead letter: the message that failed. */
  readonly origin: Stored | undefined;
  readonly storedAt: number;
  /** No correct stamp is earlier. */
  readonly stampedAfter: number;
  removedAt: number;
  /** Its group went to sleep while this was the last message. */
  sleptAfter: boolean;
}

/** What the first replica that applied an entry did. */
export type Change =
  | 'message'
  | 'letter'
  | 'removal'
  | 'groupEnd'
  | 'sleep'
  | 'wake'
  | 'carry'
  | 'lastingSleep'
  | 'lastingWake';

/** The retention settings of a topic, and when they may have been in force. */
export interface Retention extends Period, Pick<TopicSettings, 'retentionMs' | 'retentionBytes'> {
  readonly topic: string;
  /** When the call that sets them can take effect. */
  readonly call: Period;
}

interface Log {
  readonly shard: number;
  readonly messages: Stored[];
  appliedIndex: number;
  nextOffset: number;
  lowWatermark: number;
  groups: number;
  asleep: number;
  reading: Promise<void>;
}

/**
 * Follows what the partitions commit and remove, by reading the replica that is furthest ahead. It
 * checks that messages are stored once and in order, and that none is removed before its time.
 */
export class Ledger {
  readonly retentions: Retention[] = [];
  readonly changes: Change[] = [];
  readonly sleepers: SleepWatch;
  onChange: (change: Change, node: NodeId) => void = () => {};
  onStored: (message: Stored) => void = () => {};
  onFired: (message: Stored) => void = () => {};
  onRemoved: (message: Stored) => void = () => {};
  readonly #world: SimulatedCluster;
  readonly #knowledge: Knowledge;
  readonly #logs = new Map<string, Log>();
  readonly #known = new WeakMap<OpenPartition, { readonly topic: string; readonly log: Log }>();
  readonly #groups = new Map<string, Stored[]>();
  readonly #stateIndexes = new Map<string, number>();

  constructor(world: SimulatedCluster, knowledge: Knowledge) {
    this.#world = world;
    this.#knowledge = knowledge;
    this.sleepers = new SleepWatch(world);
    world.scheduler.onEvent(() => {
      for (const node of world.nodes.values())
        for (const replica of node.partitions.all()) this.#follow(node, replica as OpenPartition);
    });
  }

  at(topic: string, partition: number, offset: number): Stored | undefined {
    return this.#logs.get(`${topic}/${partition}`)?.messages[offset];
  }

  /** The messages of a group in their order, removed ones included. */
  of(group: string, topic: string = ORDERS): readonly Stored[] {
    return this.#groups.get(`${topic}/${group}`) ?? [];
  }

  all(topic: string): Stored[] {
    return [...this.#groups.values()].flat().filter((message) => message.topic === topic);
  }

  /** The groups that have had a message. */
  groups(topic: string): string[] {
    return [...this.#groups.values()].flatMap(([first]) => (first?.topic === topic ? first.group : []));
  }

  /** Forgets what the shards did after they had these states. */
  rollBack(states: ReadonlyMap<number, OpenPartition['state']>): void {
    this.sleepers.rollBack(states);
    for (const log of this.#logs.values()) {
      const state = states.get(log.shard);
      const { appliedIndex = 0, nextOffset = 0, lowWatermark = 0 } = state ?? {};
      const [groups, asleep] = [state?.names.size ?? 0, state?.sleep.count ?? 0];
      Object.assign(log, { appliedIndex, nextOffset, lowWatermark, groups, asleep });
      log.messages.splice(nextOffset);
      for (const message of log.messages.slice(lowWatermark)) message.removedAt = Number.POSITIVE_INFINITY;
    }
    const stays = ({ topic, partition, offset }: Stored): unknown => this.at(topic, partition, offset);
    for (const [key, messages] of this.#groups) {
      const kept = messages.filter(stays);
      this.#groups.set(key, kept);
      const last = kept.at(-1);
      if (last !== undefined) last.sleptAfter = false;
    }
  }

  #follow(node: ServingNode, replica: OpenPartition): void {
    const known = this.#known.get(replica) ?? this.#meet(node, replica);
    const { appliedIndex, nextOffset, lowWatermark, names, sleep } = replica.state;
    if (known === undefined || appliedIndex <= known.log.appliedIndex) return;
    const { topic, log } = known;
    const changes: Change[] = this.sleepers.follow(log.shard, replica.state);
    log.appliedIndex = appliedIndex;
    if (topic === USERS) return;
    if (nextOffset > log.nextOffset) changes.push(topic === ORDERS ? 'message' : 'letter');
    if (lowWatermark > log.lowWatermark) changes.push('removal');
    if (names.size + sleep.count < log.groups + log.asleep) changes.push('groupEnd');
    if (sleep.count > log.asleep) changes.push('sleep');
    if (sleep.count < log.asleep && names.size > log.groups) changes.push('wake');
    for (const table of replica.state.steps.tables.values()) {
      table.eachBefore(appliedIndex + 1, (index, length, row) => {
        const value = `${replica.partition} ${row} ${table.get(row)?.checksum} ${table.get(row)?.generation}`;
        if (length > 0 && index > (this.#stateIndexes.get(value) ?? index)) changes.push('carry');
        this.#stateIndexes.set(value, index);
      });
    }
    if (sleep.count > 0) this.#markSleepers(topic, replica);
    this.changes.push(...changes);
    const removedFrom = log.lowWatermark;
    Object.assign(log, { nextOffset, lowWatermark, groups: names.size, asleep: sleep.count });
    if (changes.length === 0) return;
    log.reading = log.reading
      .then(async () => {
        while (log.messages.length < nextOffset) await this.#read(topic, replica, log);
        for (const message of log.messages.slice(removedFrom, lowWatermark)) this.#remove(message);
        for (const change of changes) this.onChange(change, node.node);
      })
      .catch((error: Error) => void this.#world.faults.push(`ledger: ${error.stack}`));
  }

  /** A group sleeps if the partition stores its last message, and does not have it in memory. */
  #markSleepers(topic: string, { partition, state }: OpenPartition): void {
    for (const group of this.groups(topic)) {
      const last = this.of(group, topic).at(-1);
      if (last?.partition !== partition || last.offset < state.lowWatermark) continue;
      const name = Buffer.from(group);
      const hasLeft = state.former.of(name.toString('latin1')).length > 0;
      last.sleptAfter ||= !hasLeft && state.names.find(name, 0, name.length) < 0;
    }
  }

  #meet({ state }: ServingNode, replica: OpenPartition): { topic: string; log: Log } | undefined {
    const topic = state.topicById(replica.topic)?.name;
    if (topic === undefined || topic.startsWith(REUSED)) return undefined;
    const key = `${topic}/${replica.partition}`;
    const empty = { appliedIndex: 0, nextOffset: 0, lowWatermark: 0, groups: 0, asleep: 0 };
    const shard = state.topic(topic)?.partitions[replica.partition]?.shard;
    if (shard === undefined) return undefined;
    const log = this.#logs.get(key) ?? { ...empty, shard, messages: [], reading: Promise.resolve() };
    this.#logs.set(key, log);
    this.#known.set(replica, { topic, log });
    this.sleepers.meet(topic, shard, replica);
    return { topic, log };
  }

  async #read(topic: string, replica: OpenPartition, log: Log): Promise<void> {
    const { now: storedAt, horizon: stampedAfter } = this.#knowledge;
    for (const { headers, ...read } of await readMessages(replica, log.messages.length)) {
      const header = (name: string): number =>
        Number(headers.find((one) => one.name === `seriatim-dead-letter-${name}`)?.value.toString());
      const origin = this.at(ORDERS, header('partition'), header('offset'));
      const fate = { removedAt: Number.POSITIVE_INFINITY, sleptAfter: false };
      const message = { ...read, topic, origin, storedAt, stampedAfter, ...fate };
      log.messages.push(message);
      this.#store(message);
    }
  }

  #store(message: Stored): void {
    const key = `${message.topic}/${message.group}`;
    const earlier = this.#groups.get(key) ?? [];
    const last = earlier.at(-1);
    this.#world.note(`stored ${nameOf(message)}`);
    const beginsAgain = message.sequence === 1 && earlier.every(isRemoved);
    if (!beginsAgain && message.sequence !== (last?.sequence ?? 0) + 1)
      this.#fail(`order: ${nameOf(message)} is stored after sequence ${last?.sequence}`);
    if (message.topic === ORDERS && message.value.startsWith(TIMEOUT)) this.onFired(message);
    else if (message.topic === ORDERS && earlier.some((one) => numberOf(message) <= numberOf(one)))
      this.#fail(`stored once: ${nameOf(message)} is stored twice, or after a later message`);
    this.onStored(message);
    this.#groups.set(key, [...earlier, message]);
  }

  #remove(message: Stored): void {
    const { now, horizon } = this.#knowledge;
    message.removedAt = now;
    this.#world.note(`removed ${nameOf(message)}`);
    const possible = this.retentions.filter(
      ({ topic, until }) => topic === message.topic && until >= horizon,
    );
    const isDue = ({ retentionBytes, retentionMs }: Retention): boolean =>
      retentionBytes > 0 || (retentionMs > 0 && message.stampedAfter + retentionMs <= now);
    if (possible.some(isDue)) this.onRemoved(message);
    else
      this.#fail(`too early: ${nameOf(message)} is removed after ${Math.round(now - message.storedAt)} ms`);
  }

  #fail(violation: string): void {
    this.#world.faults.push(violation);
  }
}

export const isRemoved = ({ removedAt }: Stored): boolean => Number.isFinite(removedAt);

const numberOf = ({ value }: Stored): number => Number.parseInt(value, 10);

export const nameOf = ({ topic, partition, offset, group, sequence, value }: Stored): string =>
  `${group} #${sequence} "${value.trim()}" at ${topic}/${partition}/${offset}`;
