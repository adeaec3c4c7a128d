import { POISON_POLICY_SKIP, RefusalError } from '@seriatim/protocol';
import { describe, expect, it, vi } from 'vitest';
import { retentionFindings } from '../../../../src/api/admin/findings.ts';
import type { TopicId } from '../../../../src/contracts/cluster.ts';
import type { GroupAction, SubscriptionId } from '../../../../src/contracts/subscription.ts';
import { WaitingGroups } from '../../../../src/partition/leader/retention/waiting-groups.ts';
import { SubscriptionProgress } from '../../../../src/partition/state/subscription-progress.ts';
import type { Setup } from '../../setup.ts';
import { store } from '../append/appending.ts';
import type { FakeConsumer } from '../dispatch/fake-consumer.ts';
import {
  consumer,
  nextLeader,
  pass,
  pin,
  produce,
  progress,
  restart,
  subscribed,
  turn,
} from '../dispatch/subscribed.ts';
import { MovingTopic } from '../moves/moving-topic.ts';

const ID = 1 as SubscriptionId;
const ACTOR = { who: '', why: '' };
const RETRY = { type: 'retry', headSequence: 0, ...ACTOR } as const;
const RETENTION = 100_000;
const MEBIBYTE = 1024 * 1024;

/** Gives each stored message a closed segment, and makes it older than the retention. */
function outlast(setup: Setup, bytes = 100): void {
  const lastTimestamp = setup.clock.wall - RETENTION - 1;
  setup.source.list = Array.from({ length: setup.partition.highWatermark }, (_, offset) => ({
    lastIndex: offset,
    nextOffset: offset + 1,
    lastTimestamp,
    bytes,
    closed: true,
    endOfOlder: (timestamp: number) => (lastTimestamp < timestamp ? offset + 1 : -1),
  }));
  setup.settings = { ...setup.settings, retentionMs: RETENTION };
}

/** Five unsettled messages in one segment. Its index knows that two are too old. */
async function unsearchable(
  code: 'NOT_READY' | 'RECORDS_DAMAGED',
  settings: Parameters<typeof subscribed>[0] = {},
): Promise<Setup> {
  const setup = await subscribed(settings);
  await produce(setup, 'a1 b1 c1 d1 e1');
  const lastTimestamp = setup.clock.wall;
  setup.source.list = [
    { lastIndex: 1e9, nextOffset: 5, lastTimestamp, bytes: 100, closed: false, endOfOlder: () => 2 },
  ];
  setup.source.offsetAtTime = () => Promise.reject(new RefusalError(code, 'The test refuses.'));
  return setup;
}

/** The low watermark after the next check. */
async function checked(setup: Setup, milliseconds = 10_000): Promise<number> {
  await pass(setup, milliseconds);
  await turn(setup);
  return setup.partition.lowWatermark;
}

async function act(setup: Setup, group: string, action: GroupAction): Promise<void> {
  const done = setup.partition.administration.act(ID, group, action, setup.clock.time + 1_000);
  await turn(setup);
  await done;
}

function reject(one: FakeConsumer, content: string): void {
  const message = one.open.find((open) => open.content === content);
  if (message === undefined) throw new Error(`${content} was not delivered`);
  one.reject(message);
}

/** Group b is parked at offset 2. The others are settled, and no consumer is attached. */
async function parked(settings: Parameters<typeof subscribed>[0] = {}): Promise<Setup> {
  const setup = await subscribed(settings);
  setup.letterResult = { type: 'retry' };
  const one = await consumer(setup, 'one');
  await produce(setup, 'b1 a1');
  one.ackAll();
  await progress(setup);
  await produce(setup, 'b2 c1 b3');
  reject(one, 'b:2');
  one.ackAll();
  await progress(setup);
  void one.attachment?.detach('clean');
  await progress(setup);
  return setup;
}

describe('retention by age', () => {
  it('goes by the index if it can not search the records', async () => {
    const setup = await unsearchable('RECORDS_DAMAGED');
    setup.settings = { ...setup.settings, retentionMs: RETENTION };
    expect(await checked(setup)).toBe(2);
  });

  it('stops at the head of a parked group, also under a new leader', async () => {
    const setup = await parked();
    outlast(setup);
    expect(await checked(setup)).toBe(2);
    await nextLeader(setup);
    expect(await checked(setup, 10 * RETENTION)).toBe(2);
  });

  it('stops at a postponed head, and for one period after its delay', async () => {
    const setup = await subscribed({ leaseMilliseconds: 3_600_000 });
    const one = await consumer(setup, 'one');
    await produce(setup, 'a1 b1 c1');
    one.postpone(one.open[1], 2 * RETENTION);
    await progress(setup);
    outlast(setup);
    expect(await checked(setup, 1.5 * RETENTION)).toBe(1);
    await pass(setup, RETENTION / 2);
    await progress(setup);
    expect(one.contents().filter((content) => content === 'b:1')).toHaveLength(2);
    expect(await checked(setup, RETENTION - 15_000)).toBe(1);
    expect(await checked(setup, 30_000)).toBe(3);
  });

  it('waits for a dead letter that can not be stored', async () => {
    const setup = await parked({ poisonPolicy: POISON_POLICY_SKIP, deadLetterTopic: 2 as TopicId });
    outlast(setup);
    expect(await checked(setup)).toBe(2);
  });

  it('gives a resolved group one more retention period, also under a new leader', async () => {
    const setup = await parked();
    outlast(setup);
    await act(setup, 'b', RETRY);
    await nextLeader(setup);
    expect(await checked(setup, RETENTION - 5_000)).toBe(2);
    expect(await checked(setup)).toBe(5);
  });

  it('counts that period from now if a wrong clock has stamped the action a year ahead', async () => {
    const setup = await parked();
    outlast(setup);
    const year = 365 * 86_400_000;
    setup.clock.wall += year;
    await act(setup, 'b', RETRY);
    setup.clock.wall -= year;
    expect(await checked(setup)).toBe(2);
    expect(await checked(setup, RETENTION - 15_000)).toBe(2);
    expect(await checked(setup, 30_000)).toBe(5);
  });

  it('gives a subscription one more period after a reset', async () => {
    const setup = await parked();
    outlast(setup);
    expect(await checked(setup)).toBe(2);
    setup.definitions.change(1, { generation: 2 });
    setup.definitions.actions.push({
      time: setup.clock.wall,
      action: 'reset',
      group: '',
      sequence: 0,
      ...ACTOR,
    });
    await pin(setup, 1, 2);
    expect(await checked(setup, RETENTION - 5_000)).toBe(2);
    expect(await checked(setup)).toBe(5);
  });

  it.each([
    [2 * RETENTION, 4],
    [10_000, 5],
  ])('after a dead letter that took %i ms, removes up to offset %i', async (blocked, low) => {
    const setup = await parked({ poisonPolicy: POISON_POLICY_SKIP, deadLetterTopic: 2 as TopicId });
    outlast(setup);
    expect(await checked(setup, blocked)).toBe(2);
    setup.letterResult = { type: 'stored' };
    await pass(setup, 250);
    await progress(setup);
    await nextLeader(setup);
    expect(await checked(setup)).toBe(low);
    expect(await checked(setup, RETENTION)).toBe(5);
  });

  it('does not take a thousand parks for an action of an operator, and does not lose one among them', () => {
    const kept = new SubscriptionProgress(1);
    const note = (action: string, time: number) => kept.note({ time, action, key: 1, sequence: 1, ...ACTOR });
    note('resume', 7);
    for (let time = 8; time < 1_500; time++) note('park', time);
    expect([kept.continuedAt, kept.actions[0]?.action]).toEqual([7, 'park']);
  });

  it('looks at no group while nothing is due, and once while only waiting messages are', async () => {
    const setup = await parked();
    setup.settings = { ...setup.settings, retentionMs: RETENTION };
    const scans = (['refresh', 'firstOffset'] as const).map((name) =>
      vi.spyOn(WaitingGroups.prototype, name),
    );
    const scansOfCheck = async (): Promise<number> => {
      for (const scan of scans) scan.mockClear();
      await checked(setup);
      return scans.flatMap(({ mock }) => mock.calls as unknown[]).length;
    };
    const whileYoung = await scansOfCheck();
    outlast(setup);
    setup.source.list = setup.source.list.slice(await checked(setup));
    const whileWaiting = await scansOfCheck();
    for (const scan of scans) scan.mockRestore();
    expect([whileYoung, whileWaiting]).toEqual([0, 1]);
  });

  it('goes on as soon as a resolved group is settled', async () => {
    const setup = await parked();
    outlast(setup);
    await checked(setup);
    await act(setup, 'b', RETRY);
    const two = await consumer(setup, 'two');
    expect(two.contents()).toEqual(['b:2', 'b:3']);
    two.ackAll();
    await progress(setup);
    expect(await checked(setup)).toBe(5);
  });

  it('waits for a paused group only when it has messages, even if no consumer has seen them', async () => {
    const setup = await parked();
    await act(setup, 'b', { ...RETRY, type: 'discard' });
    await act(setup, 'a', { type: 'pause', ...ACTOR });
    outlast(setup);
    expect(await checked(setup, 2 * RETENTION)).toBe(5);
    await produce(setup, 'c2 a2 c3');
    outlast(setup);
    expect(await checked(setup)).toBe(6);
  });

  it('waits for a pause that is proposed and not applied', async () => {
    const setup = await subscribed();
    await produce(setup, 'a1 b1');
    outlast(setup);
    const pause = { type: 'pause', ...ACTOR } as const;
    const commit = vi.spyOn(setup.shard, 'commit').mockImplementation(() => {});
    const done = setup.partition.administration.act(ID, 'b', pause, setup.clock.time + 60_000);
    await turn(setup);
    await checked(setup);
    commit.mockRestore();
    await turn(setup);
    await done;
    expect(setup.partition.lowWatermark).toBe(1);
  });

  it('waits for a paused subscription, and one more period after its resume', async () => {
    const setup = await subscribed({ paused: true });
    await produce(setup, 'a1 b1');
    outlast(setup);
    expect(await checked(setup, 2 * RETENTION)).toBe(0);
    setup.definitions.change(1, { paused: false });
    setup.definitions.actions.push({
      time: setup.clock.wall,
      action: 'resume',
      group: '',
      sequence: 0,
      ...ACTOR,
    });
    expect(await checked(setup, RETENTION - 5_000)).toBe(0);
    expect(await checked(setup)).toBe(2);
  });

  it('waits while the node may have missed a pause, but the size limit does not', async () => {
    const setup = await subscribed();
    await produce(setup, 'a1 b1 c1');
    outlast(setup);
    setup.isCurrent = false;
    setup.settings = { ...setup.settings, retentionBytes: 200 };
    expect(await checked(setup)).toBe(1);
    setup.isCurrent = true;
    expect(await checked(setup)).toBe(3);
  });
});

describe('messages of a retrying group', () => {
  /** The first message of b, at offset 1, has failed. It is due after two retention periods. */
  async function retrying(messages: string, settings: Parameters<typeof subscribed>[0] = {}) {
    const setup = await subscribed({ leaseMilliseconds: 3_600_000, ...settings });
    const one = await consumer(setup, 'one');
    await produce(setup, messages);
    one.nack(one.open[1], 2 * RETENTION);
    await progress(setup);
    outlast(setup);
    return { setup, one, head: () => one.open.filter(({ content }) => content === 'b:1')[0] };
  }

  it('stay during a pause, an attempt and a restart, and yield to the size limit', async () => {
    const { setup, head } = await retrying('a1 b1 b2 c1');
    expect(await checked(setup)).toBe(1);
    expect([...setup.partition.dispatch.standings()]).toMatchObject([{ kept: { overdue: 3 } }]);
    await pass(setup, 2 * RETENTION);
    expect(head()).toMatchObject({ attempts: 2 });
    expect(await checked(setup, 2 * RETENTION)).toBe(1);
    await restart(setup);
    expect(await checked(setup)).toBe(1);
    setup.settings = { ...setup.settings, retentionBytes: 200 };
    expect(await checked(setup)).toBe(2);
  });

  it.each(['ack', 'reject'] as const)(
    'stay for one period after the %s of the head, and a restart',
    async (how) => {
      const skips = { poisonPolicy: POISON_POLICY_SKIP, deadLetterTopic: 2 as TopicId };
      const { setup, one, head } = await retrying('a1 b1 b2 c1', skips);
      await pass(setup, 2 * RETENTION);
      one.ack(one.open[0]);
      one[how](head());
      await progress(setup);
      await progress(setup);
      expect(await checked(setup)).toBe(2);
      await restart(setup);
      expect(await checked(setup, RETENTION - 25_000)).toBe(2);
      expect(await checked(setup, 30_000)).toBe(4);
    },
  );

  it('hold nothing back once the group has settled them all', async () => {
    const { setup, one, head } = await retrying('a1 b1 c1');
    await pass(setup, 2 * RETENTION);
    one.ack(head());
    await progress(setup);
    expect(await checked(setup)).toBe(3);
  });

  it('count exactly in a preview, also in more groups than it can read', async () => {
    const setup = await subscribed();
    const one = await consumer(setup, 'one', 10_000);
    const runs = Array.from({ length: 1_100 }, (_, at) => ({ group: `g${at}`, values: [':'] }));
    for (let round = 0; round < 2; round++) await store(setup, runs, { id: 0, epoch: 0 });
    await turn(setup);
    for (const message of one.open) {
      if (message.sequence === 1) one.ack(message);
      else one.nack(message, RETENTION);
    }
    await progress(setup);
    outlast(setup);
    const change = { retentionMs: 7, retentionBytes: 0, subscription: 0, deleted: false };
    const [preview] = await Promise.all([setup.partition.previewRetention(change), turn(setup)]);
    expect(preview).toEqual({ messages: 1_100, unsettled: [{ subscription: ID, messages: 0 }] });
  });
});

describe('messages of a parked group', () => {
  it('yield to the size limit, after warnings', async () => {
    const setup = await parked();
    outlast(setup);
    const warnings = async (retentionBytes: number) => {
      setup.settings = { ...setup.settings, retentionBytes };
      await checked(setup);
      const [figures] = await setup.partition.dispatch.figures();
      const findings = [...retentionFindings({ topic: 't', name: 's' }, figures?.kept)];
      return findings.map(({ critical, problem }) => `${critical}: ${problem.split('. ')[0]}`);
    };
    const overdue = 'false: Subscription s of t keeps 3 messages beyond the retention';
    const near = 'Subscription s of t has waiting messages at';
    expect(await warnings(1_000)).toEqual([overdue]);
    expect(await warnings(600)).toEqual([`false: ${near} 50 % of the size limit`, overdue]);
    expect(await warnings(300)).toEqual([`true: ${near} 100 % of the size limit`, overdue]);
    expect([...setup.partition.dispatch.standings()]).toMatchObject([{ kept: { overdue: 3, sizeRatio: 1 } }]);
    expect(setup.partition.lowWatermark).toBe(2);
    await warnings(100);
    expect(setup.partition.lowWatermark).toBe(4);
  });

  it('count as overdue if only the search knows their age', async () => {
    const setup = await parked();
    const lastTimestamp = setup.clock.wall;
    setup.source.list = [
      { lastIndex: 1e9, nextOffset: 5, lastTimestamp, bytes: 100, closed: true, endOfOlder: () => -1 },
    ];
    setup.source.offsetAtTime = async () => 4;
    setup.settings = { ...setup.settings, retentionMs: RETENTION };
    expect(await checked(setup)).toBe(2);
    expect([...setup.partition.dispatch.standings()]).toMatchObject([{ kept: { overdue: 2 } }]);
  });

  it('yield to a disk that stays full, a few files at a time', async () => {
    const setup = await parked();
    outlast(setup, 64 * MEBIBYTE);
    const afterCheck = async (diskHasRoom: boolean): Promise<number> => {
      setup.diskHasRoom = diskHasRoom;
      const lowWatermark = await checked(setup);
      setup.source.list = setup.source.list.filter(({ nextOffset }) => nextOffset > lowWatermark);
      return lowWatermark;
    };
    const lows: number[] = [];
    for (const isWritable of [false, true, false, false, true]) lows.push(await afterCheck(isWritable));
    expect(lows).toEqual([2, 2, 2, 3, 4]);
  });

  it('stay on a full disk if they would free next to nothing', async () => {
    const setup = await parked();
    outlast(setup);
    setup.diskHasRoom = false;
    await checked(setup);
    expect(await checked(setup)).toBe(2);
  });
});

describe('the later messages of a group that moved', () => {
  async function moved(parks: boolean) {
    const topic = await MovingTopic.create(2);
    await topic.send('g', [':1']);
    const from = topic.route('g').partition;
    if (parks) reject(await topic.attach(from, 'old'), 'g:1');
    await topic.pass(10);
    await topic.move('g', 1 - from);
    await topic.send('g', [':2', ':3']);
    const later = topic.at(1 - from);
    outlast(later);
    const low = async (milliseconds = 10_000): Promise<number> => {
      await topic.pass(milliseconds);
      await topic.turn();
      return later.partition.lowWatermark;
    };
    return { topic, from, low };
  }

  it('stay while its earlier part is parked, and one more period', async () => {
    const { topic, from, low } = await moved(true);
    await topic.changeLeader(1 - from, true);
    expect(await low(2 * RETENTION)).toBe(0);
    await act(topic.at(from), 'g', RETRY);
    expect(await low(RETENTION - 5_000)).toBe(0);
    expect(await low()).toBe(2);
  });

  it('stay while its earlier part is retrying, and one more period', async () => {
    const { topic, from, low } = await moved(false);
    const old = await topic.attach(from, 'old');
    old.nack(old.open[0], 2 * RETENTION);
    await topic.pass(10);
    expect(await low(2 * RETENTION)).toBe(0);
    old.ackAll();
    await topic.pass(10);
    await topic.changeLeader(from, true);
    expect(await low(RETENTION - 5_000)).toBe(0);
    expect(await low()).toBe(2);
  });

  it('stay if a shorter retention is previewed in the middle of a check', async () => {
    const { topic, from, low } = await moved(true);
    await act(topic.at(from), 'g', RETRY);
    expect(await low(70_000)).toBe(0);
    const { partition } = topic.at(1 - from);
    const { refresh } = WaitingGroups.prototype;
    const change = { retentionMs: 7, retentionBytes: 0, subscription: 0, deleted: false };
    let previewed = 0;
    const spy = vi.spyOn(WaitingGroups.prototype, 'refresh');
    spy.mockImplementationOnce(async function (this: WaitingGroups, since) {
      const first = await refresh.call(this, since);
      previewed = (await partition.previewRetention(change)).messages;
      // Something is due, so the check goes on to its decision.
      return { ...first, offset: Number.POSITIVE_INFINITY };
    });
    await low();
    await topic.turn();
    spy.mockRestore();
    expect([previewed, partition.lowWatermark]).toEqual([2, 0]);
  });

  it('stay while the earlier partition has no leader, and go if nothing is parked there', async () => {
    const { topic, from, low } = await moved(false);
    topic.at(from).shard.lose();
    expect(await low()).toBe(0);
    topic.at(from).shard.leadConfirmed();
    await topic.turn();
    expect(await low()).toBe(2);
  });
});

it('a discard counts the messages that the size limit has removed as lost', async () => {
  const setup = await parked();
  await produce(setup, 'b4 b5');
  outlast(setup);
  setup.settings = { ...setup.settings, retentionBytes: 200 };
  expect(await checked(setup)).toBe(5);
  await act(setup, 'b', { type: 'discard', headSequence: 0, ...ACTOR });
  expect(setup.partition.state.subscriptions.get(1)).toMatchObject({ done: 7, lost: 2 });
});

describe('a preview of other limits', () => {
  const preview = async (setup: Setup, change: object) => {
    const none = { retentionMs: 0, retentionBytes: 0, subscription: 0, deleted: false };
    const answer = setup.partition.previewRetention({ ...none, ...change });
    await turn(setup);
    const { messages, unsettled } = await answer;
    return [messages, ...unsettled.map((one) => one.messages)];
  };

  it('counts what would go and what of it is not settled, and removes nothing', async () => {
    const setup = await parked();
    await produce(setup, 'c2 c3');
    outlast(setup);
    expect(await preview(setup, { retentionMs: 2 * RETENTION })).toEqual([0, 0]);
    expect(await preview(setup, { retentionMs: 7 })).toEqual([2, 0]);
    expect(await preview(setup, { retentionBytes: 100 })).toEqual([6, 3]);
    expect(await preview(setup, { retentionMs: 7, subscription: 1, deleted: true })).toEqual([7]);
    expect(setup.partition.lowWatermark).toBe(0);
  });

  it('goes by the index, as retention does, if the records are damaged', async () => {
    const setup = await unsearchable('RECORDS_DAMAGED');
    expect(await preview(setup, { retentionMs: RETENTION })).toEqual([2, 2]);
  });

  it('counts what retention had found before it met damaged records', async () => {
    const setup = await unsearchable('RECORDS_DAMAGED', { retainUnread: true });
    const damaged = setup.source.offsetAtTime;
    setup.source.offsetAtTime = async () => 4;
    setup.settings = { ...setup.settings, retentionMs: RETENTION };
    expect(await checked(setup)).toBe(0);
    setup.source.offsetAtTime = damaged;
    expect(await preview(setup, { retentionMs: RETENTION, subscription: 1 })).toEqual([4, 4]);
  });

  it('counts the whole segment if its records can not be searched for now', async () => {
    const setup = await unsearchable('NOT_READY');
    expect(await preview(setup, { retentionMs: RETENTION })).toEqual([5, 5]);
    // Retention must not use that estimate.
    setup.settings = { ...setup.settings, retentionMs: RETENTION };
    expect(await checked(setup)).toBe(2);
  });

  it('goes by the index if the search fails and the preview changes nothing', async () => {
    const setup = await unsearchable('NOT_READY');
    setup.settings = { ...setup.settings, retentionMs: RETENTION };
    expect(await preview(setup, { retentionMs: RETENTION })).toEqual([2, 2]);
    expect(await preview(setup, { retentionMs: RETENTION, subscription: 1 })).toEqual([5, 5]);
  });

  it.each([
    ['definition', (setup: Setup) => setup.definitions.change(ID, {}), [2, 2]],
    ['deletion', (setup: Setup) => setup.definitions.remove(ID), [2]],
  ])("is refused until a new leader has heard of a subscription's %s", async (_, hear, counts) => {
    const setup = await subscribed({});
    await produce(setup, 'a1 b1');
    setup.definitions.lag(ID);
    await nextLeader(setup);
    outlast(setup);
    const change = { retentionMs: RETENTION };
    await expect(preview(setup, change)).rejects.toMatchObject({ code: 'NOT_READY' });
    // The preview of a deletion still gets an answer, for this subscription and for another.
    expect(await preview(setup, { ...change, subscription: ID, deleted: true })).toEqual([2]);
    expect(await preview(setup, { ...change, subscription: ID + 1, deleted: true })).toEqual([2, 2]);
    hear(setup);
    expect(await preview(setup, change)).toEqual(counts);
  });

  it('counts what only the period after an action keeps', async () => {
    const setup = await parked();
    outlast(setup);
    await act(setup, 'b', RETRY);
    expect(await preview(setup, { retentionMs: 7 })).toEqual([5, 2]);
  });

  it('reads the heads of more waiting groups than one check does', async () => {
    const setup = await subscribed();
    const groups = [...'abcdefghijklmnopqrst'];
    await produce(setup, 'z1 z2 z3');
    await produce(setup, groups.map((group) => `${group}1`).join(' '));
    for (const group of groups) await act(setup, group, { type: 'pause', ...ACTOR });
    outlast(setup);
    expect(await preview(setup, { retentionMs: 7 })).toEqual([3, 3]);
  });

  it('counts what only retainUnread keeps', async () => {
    const setup = await subscribed({ retainUnread: true });
    await produce(setup, 'a1 a2 b1');
    outlast(setup);
    expect(await preview(setup, { retentionMs: 7 })).toEqual([0, 0]);
    expect(await preview(setup, { retentionMs: 7, subscription: 1 })).toEqual([3, 3]);
  });
});
