import { crc32 } from '@seriatim/bytes';
import type { ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { expect, test } from 'vitest';
import type { TopicView } from '../../../../src/contracts/cluster.ts';
import { byLoad, type PartitionTraffic } from '../../../../src/contracts/traffic.ts';
import { TrafficBalancer } from '../../../../src/control/leader/traffic-balancer.ts';
import { groupColumns } from '../../../../src/meta/command-codec.ts';
import { jumpHash } from '../../../../src/meta/partition-chooser.ts';
import { AppendHeader } from '../../../../src/partition/state/append-header.ts';
import { TrafficMeter } from '../../../../src/partition/state/traffic-meter.ts';
import { FakeCluster } from '../../../control/cluster.ts';
import { topicCommand, utf8 } from '../../../meta/fakes.ts';
import { deviation, zipf } from '../../../zipf.ts';

const PARTITIONS = 8;
const GROUPS = 100_000;
const MESSAGE_BYTES = 200;
/** The meta shard has a step of time for each entry. */
const ENTRIES_PER_SECOND = 10;

/** A topic that receives messages in virtual time, with the real meters and control. */
class BusyTopic {
  readonly cluster = new FakeCluster(1);
  readonly names: readonly string[] = Array.from({ length: GROUPS }, (_, group) => `customer-${group}`);
  readonly #meters = Array.from({ length: PARTITIONS }, () => new TrafficMeter());
  readonly #draw = zipf(GROUPS);
  #rows: readonly number[] = [];

  async start(autoBalance: number): Promise<void> {
    const { cluster, names } = this;
    await cluster.start();
    cluster.meta.apply(topicCommand('orders', PARTITIONS, 1));
    cluster.meta.apply({ type: 'alterTopic', name: 'orders', settings: { autoBalance } });
    await cluster.clock.pass(500);
    const { id, partitions } = this.topic;
    cluster.meta.apply({ type: 'assignRoutes', topics: [groupColumns(id, names.map(utf8))] });
    this.#rows = names.map((name) => cluster.meta.state(1).findRoute(id, utf8(name), 0, name.length));
    cluster.administration.trafficOf = (shard: ShardId) =>
      this.#traffic(partitions.findIndex((one) => one.shard === shard));
  }

  get topic(): TopicView {
    return this.cluster.meta.state(1).topic('orders') as TopicView;
  }

  /** Where the groups are, by number. */
  placement(): readonly number[] {
    return this.#rows.map((row) => this.cluster.meta.state(1).routePartition(this.topic.id, row));
  }

  /** Returns how many messages each group got in the next second. */
  async second(messages: number): Promise<Uint32Array> {
    const { clock } = this.cluster;
    const sent = new Uint32Array(GROUPS);
    const placement = this.placement();
    for (let turn = 0; turn < ENTRIES_PER_SECOND; turn++) {
      const timestamp = clock.wallTime();
      const entries = this.#meters.map(() => Object.assign(new AppendHeader(), { timestamp }));
      for (let count = 0; count < messages / ENTRIES_PER_SECOND; count++) {
        const group = this.#draw();
        const entry = entries[placement[group] as number] as AppendHeader;
        entry.group[entry.runs] = group;
        entry.count[entry.runs] = 1;
        entry.runs = ++entry.records;
        entry.bodyEnd[entry.runs - 1] = entry.runs * MESSAGE_BYTES;
        sent[group] = (sent[group] as number) + 1;
      }
      entries.forEach((entry, partition) => void this.#meters[partition]?.note(entry));
      await clock.pass(1_000 / ENTRIES_PER_SECOND);
    }
    return sent;
  }

  #traffic(partition: number): PartitionTraffic {
    const time = this.cluster.clock.wallTime();
    const meter = this.#meters[partition] as TrafficMeter;
    const placement = this.placement();
    const groups = [...meter.groups(time)]
      .filter(([group]) => placement[group] === partition)
      .map(([group, traffic]) => ({ group: this.names[group] as string, ...traffic }));
    return { ...meter.total(time), groups: groups.sort(byLoad) };
  }
}

/** How many messages each partition gets when the groups are placed like this. */
function loadsOf(sent: Uint32Array, placement: readonly number[]): readonly number[] {
  const loads = new Array<number>(PARTITIONS).fill(0);
  sent.forEach((count, group) => {
    const partition = placement[group] as number;
    loads[partition] = (loads[partition] as number) + count;
  });
  return loads;
}

test('partitions get within 10 % of the mean, and stay there without more moves', async () => {
  const busy = new BusyTopic();
  await busy.start(1);
  const hashed = busy.names.map((name) => jumpHash(crc32(utf8(name)), PARTITIONS));
  for (let second = 0; second < 150; second++) await busy.second(20_000);
  const placement = busy.placement();
  const balanced: number[] = [];
  const plain: number[] = [];
  for (let second = 0; second < 100; second++) {
    const sent = await busy.second(30_000);
    balanced.push(deviation(loadsOf(sent, busy.placement())));
    plain.push(deviation(loadsOf(sent, hashed)));
  }
  const percent = (part: number): string => `${(100 * part).toFixed(1)} %`;
  console.log(`worst second: ${percent(Math.max(...balanced))} from the mean`);
  console.log(`best second of plain hashing: ${percent(Math.min(...plain))}`);
  expect(balanced.filter((one) => one <= 0.1).length).toBeGreaterThanOrEqual(99);
  expect(Math.min(...plain)).toBeGreaterThan(0.3);
  expect(busy.placement()).toEqual(placement);
});

test.each([
  ['the topic does not ask for balance', 0, 10_000],
  ['there is little traffic', 1, 10],
])('groups stay where they are if %s', async (_, autoBalance, messages) => {
  const busy = new BusyTopic();
  await busy.start(autoBalance);
  const placement = busy.placement();
  for (let second = 0; second < 60; second++) await busy.second(messages);
  expect(busy.placement()).toEqual(placement);
});

test('a move is followed by the next one only when the traffic shows it', async () => {
  const busy = new BusyTopic();
  await busy.start(1);
  const times: number[] = [];
  for (let second = 0; second < 120; second++) {
    const { length } = busy.cluster.events;
    await busy.second(10_000);
    if (busy.cluster.events.slice(length).some((event) => event.includes('groups shall move')))
      times.push(second);
  }
  expect(times.length).toBeGreaterThan(1);
  times.slice(1).forEach((time, at) => {
    expect(time - (times[at] as number)).toBeGreaterThanOrEqual(30);
  });
});

test('new groups leave out the partition with the most traffic, but many are spread evenly', async () => {
  const busy = new BusyTopic();
  await busy.start(1);
  const { meta } = busy.cluster;
  const loads = (): readonly number[] => meta.state(1).loads(busy.topic.id);
  const begin = (prefix: string, count: number): readonly number[] => {
    const before = [...loads()];
    const names = Array.from({ length: count }, (_, at) => utf8(`${prefix}-${at}`));
    meta.apply({ type: 'assignRoutes', topics: [groupColumns(busy.topic.id, names)] });
    return loads().map((load, partition) => load - (before[partition] ?? 0));
  };
  for (let second = 0; second < 12; second++) await busy.second(10_000);
  const hottest = busy.placement()[0] as number;
  expect(begin('few', 100)[hottest]).toBe(0);
  const many = begin('many', 8_000);
  expect(Math.min(...many)).toBeGreaterThan(900);
  expect(Math.max(...many)).toBeLessThan(1_100);
});

test.each([
  [0, 0],
  [3_600_000, 1],
])('after a move that ended %i ms in the future, the balancer looks %i times', async (ahead, expected) => {
  const topic = { id: 1, autoBalance: 1, ready: true, partitions: [{ shard: 1 }] };
  const move = { kind: 'moveGroups', topic: 1, state: 'done', endedAt: ahead };
  let looks = 0;
  const traffic = (): Promise<never> => {
    looks++;
    return Promise.reject(new RefusalError('NOT_READY', 'no traffic yet'));
  };
  await new TrafficBalancer({
    clock: { now: () => 0, wallTime: () => 0 },
    state: { topics: () => [topic], operations: () => [move] },
    administration: { at: () => ({ traffic }) },
  } as never).round();
  expect(looks).toBe(expected);
});
