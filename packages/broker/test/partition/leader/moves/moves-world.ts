import { deepEqual, equal } from 'node:assert/strict';
import fc from 'fast-check';
import type { AppendReceipt } from '../../../../src/contracts/cluster.ts';
import { RUN_DUPLICATE, RUN_STORED } from '../../../../src/contracts/cluster.ts';
import { encodeRemoveBefore } from '../../../../src/partition/state/command.ts';
import { groupNumbers } from '../../../../src/partition/state/former-groups.ts';
import { keyOfGroup, NO_GROUP } from '../../../../src/partition/state/group-key.ts';
import { receipt, replay } from '../../setup.ts';
import type { Delivered, FakeConsumer } from '../dispatch/fake-consumer.ts';
import { type MoveStep, MovingTopic } from './moving-topic.ts';

const PARTITIONS = 3;
const GROUPS = ['a', 'b', 'c'];
/** Small, so that groups fall behind. */
const LIMITS = { groupInFlightMax: 3, groupReadAheadMax: 3, floorDistanceMax: 10, readAheadBytesMax: 60 };
const CONFIG = { tailBytesMax: 60, entryBytesMax: 60 };
const GROUP_TTL_MILLISECONDS = 3_000;
const CLEANUP_MILLISECONDS = 1_000;

type Step = readonly [operation: number, a: number, b: number];

interface Stored {
  readonly group: string;
  /** Rises when the group ended and began again. */
  readonly life: number;
  readonly sequence: number;
  readonly partition: number;
  readonly offset: number;
}

interface Sent {
  readonly values: readonly string[];
  readonly sequence: number;
  readonly first: Stored;
}

/** Knows what is stored where, and checks each delivery against it. */
class World {
  readonly topic: MovingTopic;
  readonly #stored: Stored[] = [];
  /** Targets of moves that did not end. */
  readonly #moving = new Map<string, number>();
  /** Partitions of each group's routes so far, by epoch. */
  readonly #routes = new Map<string, Map<number, number>>();
  readonly #lives = new Map<string, number>();
  /** The last run of each group, for late retries. */
  readonly #last = new Map<string, Sent>();
  readonly #consumers: (FakeConsumer | null)[] = [null, null, null];
  readonly #settled = new Set<Stored>();
  /** Acknowledged by a consumer that got no answer: settled or not. */
  readonly #uncertain = new Set<Stored>();
  #acks: { readonly consumer: FakeConsumer; readonly row: number; readonly stored: readonly Stored[] }[] = [];
  #fresh: { readonly consumer: FakeConsumer; readonly partition: number; readonly message: Delivered }[] = [];
  #names = 0;

  constructor(topic: MovingTopic) {
    this.topic = topic;
  }

  async step([operation, a, b]: Step): Promise<void> {
    const group = GROUPS[a % GROUPS.length] ?? '';
    await this.topic.wake(group);
    const route = this.topic.route(group);
    const routes = this.#routes.get(group) ?? new Map<number, number>();
    this.#routes.set(group, routes.set(route.epoch, route.partition));
    const partition = b % PARTITIONS;
    switch (operation) {
      case 0:
      case 1:
      case 2:
        return this.#send(group, 1 + (b % 4));
      case 3:
        return this.#retry(group);
      case 4:
      case 5:
        return this.#move(group, partition, (['route', 'route', 'install', 'seal'] as const)[a % 4]);
      case 6:
      case 7:
        return this.#settle(partition, a);
      case 8:
        return this.#consumers[partition] === null ? this.#attach(partition) : this.#detach(partition, a);
      case 9:
        if (a % 4 === 0) return this.#reset(partition);
        return a % 3 === 0 ? this.#changeLeader(partition, a % 2 === 0) : this.topic.pass(20);
      case 10:
        return this.#remove(partition, a % 12);
      case 11:
        return this.#sendLate(group, b);
      case 12:
        // A command of an earlier attempt comes late.
        return this.topic.install(b % (this.topic.installations.length + 1)).catch(() => {});
      default:
        return this.topic.pass(a % 5 === 0 ? CLEANUP_MILLISECONDS * 5 : 500);
    }
  }

  /** Checks what was delivered since the last call. */
  check(): void {
    this.#noteSettled();
    this.#removeRoutes();
    for (const { consumer, partition, message } of this.#fresh.splice(0)) {
      const found = this.#stored.find((one) => one.partition === partition && one.offset === message.offset);
      if (found === undefined) throw new Error(`${message.content} was delivered and never stored`);
      for (const before of this.#stored) {
        if (before.group !== found.group || before.life !== found.life) continue;
        if (before.sequence >= found.sequence || this.#isDone(before)) continue;
        const isWithHolder =
          before.partition === partition && consumer.all.some(({ offset }) => offset === before.offset);
        if (!isWithHolder)
          throw new Error(`${describe(found)} was delivered before ${describe(before)} was settled`);
      }
    }
  }

  /** Ends all moves, and settles everything that is left. */
  async finish(): Promise<void> {
    for (const group of this.#moving.keys()) await this.#move(group, 0, 'route');
    for (let partition = 0; partition < PARTITIONS; partition++) {
      await this.#detach(partition, 0);
      await this.#attach(partition);
    }
    for (let round = 0; round < 40; round++) {
      for (let partition = 0; partition < PARTITIONS; partition++) await this.#settle(partition, 0, true);
      await this.topic.pass(2_100);
      this.check();
    }
    const left = this.#stored.filter((one) => !this.#isDone(one));
    deepEqual(left.map(describe), []);
    for (const { shard, partition } of this.topic.partitions) {
      equal(replay(shard).hash(), partition.state.hash());
    }
  }

  async #send(group: string, count: number): Promise<void> {
    const values = Array.from({ length: count }, () => `:${this.#names++}`);
    const last = this.#last.get(group);
    const sequence = last === undefined ? 1 : last.sequence + last.values.length;
    const producer = { id: this.#producer(group), epoch: 1, sequence };
    const { partition } = this.topic.route(group);
    const answer = receipt(await this.topic.send(group, values, producer));
    if (answer.status[0] !== RUN_STORED) return this.#refused(group, answer);
    const first = this.#store(group, partition, answer, count);
    this.#last.set(group, { values, sequence, first });
  }

  /** Sends with a route that the group had before: nothing may be stored. */
  async #sendLate(group: string, choice: number): Promise<void> {
    const now = this.topic.route(group);
    const earlier = [...(this.#routes.get(group) ?? [])].filter(([epoch]) => epoch < now.epoch);
    const [epoch = 0, partition = 0] = earlier[choice % Math.max(1, earlier.length)] ?? [];
    if (epoch === 0) return;
    const route = { epoch, partition };
    const answer = receipt(await this.topic.send(group, [`:${this.#names++}`], undefined, route));
    equal(
      answer.errors[0]?.code,
      'STALE_ROUTE',
      `sent to ${JSON.stringify(route)}, is at ${JSON.stringify(now)}`,
    );
  }

  /** A duplicate gets the first receipt, wherever the group is now. */
  async #retry(group: string): Promise<void> {
    const last = this.#last.get(group);
    if (last === undefined) return;
    const { partition: now } = this.topic.route(group);
    const { values, sequence, first } = last;
    const producer = { id: this.#producer(group), epoch: 1, sequence };
    const answer = receipt(await this.topic.send(group, values, producer));
    if (answer.status[0] === RUN_DUPLICATE) {
      const partition = answer.elsewhere?.[0]?.partition ?? now;
      deepEqual([partition, answer.firstOffset[0]], [first.partition, first.offset]);
      return;
    }
    // Only a group that ended can have forgotten the run.
    if (answer.status[0] === RUN_STORED) {
      this.#last.set(group, { values, sequence, first: this.#store(group, now, answer, values.length) });
      deepEqual(answer.firstSequence, [1]);
    } else this.#refused(group, answer);
  }

  #refused(group: string, answer: AppendReceipt): void {
    const code = answer.errors[0]?.code;
    // The group ended, so its writers are forgotten: another producer begins.
    if (code === 'WRITER_UNKNOWN' || code === 'SEQUENCE_GAP') {
      for (const one of this.#stored) if (one.group === group) equal(this.#isRemoved(one), true);
      this.#last.delete(group);
      this.#lives.set(group, (this.#lives.get(group) ?? 0) + 1);
      return;
    }
    equal(code, 'STALE_ROUTE');
  }

  #store(group: string, partition: number, answer: AppendReceipt, count: number): Stored {
    const first = answer.firstSequence[0] ?? 0;
    const offset = answer.firstOffset[0] ?? 0;
    const before = this.#stored.findLast((one) => one.group === group);
    if (before !== undefined && first !== before.sequence + 1) {
      equal(first, 1);
      for (const one of this.#stored) if (one.group === group) equal(this.#isRemoved(one), true);
    }
    const life = before === undefined ? 0 : before.life + (first === 1 ? 1 : 0);
    for (let at = 0; at < count; at++) {
      this.#stored.push({ group, life, sequence: first + at, partition, offset: offset + at });
    }
    return this.#stored.at(-count) as Stored;
  }

  async #move(group: string, partition: number, last: MoveStep = 'route'): Promise<void> {
    const to = this.#moving.get(group) ?? partition;
    if (to === this.topic.route(group).partition) return;
    this.#moving.set(group, to);
    await this.topic.move(group, to, last, () => this.#send(group, 1));
    if (last === 'route') this.#moving.delete(group);
  }

  async #attach(partition: number): Promise<void> {
    const consumer = await this.topic.attach(partition, `consumer-${this.#names++}`, 0);
    this.#consumers[partition] = consumer;
    consumer.onDelivered = (messages) => {
      for (const message of messages) this.#fresh.push({ consumer, partition, message });
    };
    consumer.grant(5);
    await this.topic.turn();
  }

  async #detach(partition: number, choice: number): Promise<void> {
    const consumer = this.#consumers[partition];
    const detached = consumer?.attachment?.detach(choice % 2 === 0 ? 'clean' : 'broken');
    await this.topic.pass(10);
    // What it settled is durable, although it gets no answers any more.
    const end = await detached;
    if (consumer != null && end?.durable === true) {
      consumer.answered = Number.POSITIVE_INFINITY;
      end.refused.forEach((row, at) => void consumer.refused.set(row, end.codes[at] ?? 'INTERNAL'));
    }
    this.#noteCommitted(partition);
    this.#lose(partition);
  }

  /** A broken stream gets no answers, but the partition still commits what it has accepted. */
  #noteCommitted(partition: number): void {
    const { state } = this.topic.at(partition).partition;
    const [progress] = state.subscriptions.all();
    for (const { consumer, stored } of this.#acks) {
      if (consumer !== this.#consumers[partition]) continue;
      for (const one of stored) {
        const group = groupNumbers(state, one.group).find(
          (number) => state.records.lastOffset(number) >= one.offset,
        );
        const row = progress?.rows.find(keyOfGroup(group ?? NO_GROUP)) ?? -1;
        const next = row < 0 ? progress?.floor : progress?.rows.next(row);
        if (one.offset < (next ?? 0)) this.#uncertain.add(one);
      }
    }
  }

  async #changeLeader(partition: number, restored: boolean): Promise<void> {
    this.#lose(partition);
    await this.topic.changeLeader(partition, restored);
  }

  /** The partition's consumer gets no more answers. */
  #lose(partition: number): void {
    this.check();
    const lost = this.#consumers[partition];
    for (const { consumer, row, stored } of this.#acks) {
      if (consumer !== lost || row <= consumer.answered) continue;
      for (const one of stored) this.#uncertain.add(one);
    }
    this.#consumers[partition] = null;
  }

  async #settle(partition: number, choice: number, all = false): Promise<void> {
    const consumer = this.#consumers[partition];
    if (consumer === null || consumer === undefined) return;
    const chosen = consumer.open[choice % Math.max(1, consumer.open.length)];
    for (const message of [...consumer.open]) {
      if (!all && (message.counter !== chosen?.counter || message.sequence > chosen.sequence)) continue;
      const stored = this.#stored.filter(
        (one) => one.partition === partition && one.offset === message.offset,
      );
      this.#acks.push({ consumer, row: consumer.ack(message), stored });
    }
    consumer.grant(all ? 100 : 2);
    if (all || choice % 3 > 0) await this.topic.pass(10);
    else await this.topic.turn();
  }

  async #reset(first: number): Promise<void> {
    this.check();
    this.#acks = [];
    this.#settled.clear();
    this.#uncertain.clear();
    for (const consumer of this.#consumers) if (consumer !== null) consumer.open = [];
    await this.topic.begin(this.topic.generation + 1, {
      first,
      begun: async () => {
        if (this.#consumers[first] === null) await this.#attach(first);
        await this.topic.pass(20);
      },
    });
  }

  async #remove(partition: number, more: number): Promise<void> {
    const { shard, partition: opened, clock } = this.topic.at(partition);
    const lowWatermark = Math.min(opened.highWatermark, opened.lowWatermark + more);
    shard.propose(encodeRemoveBefore({ timestamp: clock.wall, lowWatermark, firstIndex: 0 }), () => {});
    await this.topic.turn();
  }

  #noteSettled(): void {
    for (const { consumer, row, stored } of this.#acks) {
      if (row > consumer.answered || consumer.refused.has(row)) continue;
      for (const one of stored) this.#settled.add(one);
    }
  }

  /** As the meta shard does. */
  #removeRoutes(): void {
    for (const { removedRoutes } of this.topic.partitions) {
      for (const { name, epoch } of removedRoutes.splice(0)) {
        const group = Buffer.from(name).toString('utf8');
        if (this.topic.routes.get(group)?.epoch === epoch) this.topic.routes.delete(group);
      }
    }
  }

  #producer(group: string): number {
    return 1 + GROUPS.indexOf(group) + (this.#lives.get(group) ?? 0) * 100;
  }

  #isDone(one: Stored): boolean {
    return this.#settled.has(one) || this.#uncertain.has(one) || this.#isRemoved(one);
  }

  #isRemoved({ partition, offset }: Stored): boolean {
    return offset < this.topic.at(partition).partition.lowWatermark;
  }
}

const describe = ({ group, sequence, partition, offset }: Stored): string =>
  `${group} ${sequence} (partition ${partition}, offset ${offset})`;

/** Moves, ends and begins groups at random. Rejects with the shortest failure that it finds. */
export async function runMovesModel(parameters: fc.Parameters<unknown>): Promise<void> {
  const one = fc.tuple(fc.nat(13), fc.nat(60), fc.nat(60));
  const steps = fc.array(one, { minLength: 10, maxLength: 90 });
  await fc.assert(
    fc.asyncProperty(steps, async (some) => {
      const topic = await MovingTopic.create(PARTITIONS, CONFIG, LIMITS);
      for (const setup of topic.partitions) {
        const times = { groupTtlMs: GROUP_TTL_MILLISECONDS, cleanupIntervalMs: CLEANUP_MILLISECONDS };
        setup.settings = { ...setup.settings, ...times };
      }
      const world = new World(topic);
      for (const step of some) {
        await world.step(step);
        world.check();
      }
      await world.finish();
      for (const { partition } of topic.partitions) partition.close();
    }),
    parameters,
  );
}
