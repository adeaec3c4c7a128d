import { GROUP_STATE_DELAYED } from '@seriatim/protocol';
import { describe, expect, it, vi } from 'vitest';
import type { GroupAction, SubscriptionId } from '../../../../src/contracts/subscription.ts';
import { definition } from '../../fake-definitions.ts';
import type { Delivered, FakeConsumer } from './fake-consumer.ts';
import {
  consumer,
  nextLeader,
  pass,
  pin,
  produce,
  progress,
  remove,
  subscribed,
  turn,
} from './subscribed.ts';

const ID = 1 as SubscriptionId;
const HOUR = 3_600_000;
const ACTOR = { who: '', why: '' };
const headOf = ({ open }: FakeConsumer): Delivered => open[0] as Delivered;
const openOf = ({ open }: FakeConsumer): string[] =>
  open.map(({ content, attempts }) => `${content}#${attempts}`);

async function setUp() {
  const setup = await subscribed({ maxDeliveries: 2 });
  await produce(setup, 'a1 a2');
  const one = await consumer(setup, 'one');
  const answer = async <T>(asked: Promise<T>): Promise<T> => (await Promise.all([asked, turn(setup)]))[0];
  const explain = () => answer(setup.partition.administration.explain(ID, 'a', setup.clock.time + 1_000));
  const act = (action: GroupAction) =>
    answer(setup.partition.administration.act(ID, 'a', action, setup.clock.time + 1_000));
  const postpone = (reason = 'busy'): Promise<void> => {
    one.postpone(headOf(one), HOUR, reason);
    return progress(setup);
  };
  return { setup, one, explain, act, postpone };
}

describe('a postponed group', () => {
  it('waits with its later messages, while other groups continue', async () => {
    const { setup, one, explain, postpone } = await setUp();
    const untilMs = setup.clock.wall + HOUR;
    await postpone();
    await produce(setup, 'a3 b1');
    expect(openOf(one)).toEqual(['b:1#1']);
    one.ackAll();
    const next = expect.stringContaining('postponed');
    expect(await explain()).toMatchObject({
      state: GROUP_STATE_DELAYED,
      postponed: true,
      why: 'busy',
      untilMs,
      next,
    });
    await pass(setup, HOUR - 11);
    expect(one.open).toEqual([]);
    await pass(setup, 1);
    expect(openOf(one)).toEqual(['a:1#1', 'a:2#1', 'a:3#1']);
    await progress(setup);
    expect(await explain()).toMatchObject({ postponed: false, why: '', failures: 0 });
  });

  it('forgets its failures', async () => {
    const { setup, one, explain, postpone } = await setUp();
    await postpone();
    await pass(setup, HOUR);
    one.nack(headOf(one), 100, 'broken');
    await progress(setup);
    expect(await explain()).toMatchObject({ state: GROUP_STATE_DELAYED, postponed: false, why: 'broken' });
    await pass(setup, 100);
    for (let round = 0; round < 3; round++) {
      expect(openOf(one)).toEqual(['a:1#2', 'a:2#1']);
      await postpone();
      await pass(setup, HOUR);
      expect(openOf(one)).toEqual(['a:1#1', 'a:2#1']);
      one.nack(headOf(one), 100, 'broken');
      await progress(setup);
      await pass(setup, 100);
    }
  });

  it('keeps its failures and its error on request, so that it can still be parked', async () => {
    const { setup, one, explain } = await setUp();
    one.nack(headOf(one), 0, 'broken');
    await progress(setup);
    one.postpone(headOf(one), HOUR, 'rate limit', true);
    await progress(setup);
    expect(await explain()).toMatchObject({ postponed: true, failures: 1, why: 'broken' });
    expect(setup.partition.state.subscriptions.get(ID)?.rows.retrying).toBe(1);
    await pass(setup, HOUR);
    await progress(setup);
    expect(await explain()).toMatchObject({ postponed: false, why: 'broken' });
    expect(openOf(one)).toEqual(['a:1#2', 'a:2#1']);
    one.nack(headOf(one));
    await progress(setup);
    expect(one.lost()).toEqual(['GROUP_PARKED']);
  });

  it('lets no lease of an earlier run of failures end a back-off at the next leader', async () => {
    const { setup, one, explain, postpone } = await setUp();
    setup.definitions.change(ID, { maxDeliveries: 5 });
    const fail = async (delay: number): Promise<void> => {
      one.nack(headOf(one), delay, 'broken');
      await progress(setup);
      await pass(setup, 100);
    };
    await fail(100);
    await fail(100);
    const leases = one.leases();
    expect(leases).toMatchObject([{ headAttempt: 3 }]);
    await postpone();
    await pass(setup, HOUR);
    await fail(HOUR);
    await nextLeader(setup);
    await Promise.all([one.attach(setup.partition, 1, leases), turn(setup)]);
    expect(one.lost()).toEqual(['LEASE_EXPIRED']);
    expect(await explain()).toMatchObject({ state: GROUP_STATE_DELAYED, failures: 1 });
  });

  it('needs its head for a skip while an earlier skip is not committed', async () => {
    const { setup, one, postpone } = await setUp();
    await postpone();
    const action = { type: 'skip', headSequence: 0, anyWaiting: true, ...ACTOR } as const;
    const skip = () => setup.partition.administration.act(ID, 'a', action, setup.clock.time + 1_000);
    const commit = vi.spyOn(setup.shard, 'commit').mockImplementation(() => {});
    const first = skip();
    await turn(setup);
    expect(openOf(one)).toEqual(['a:2#1']);
    await postpone();
    const second = skip().catch((error: Error) => error.message);
    await turn(setup);
    commit.mockRestore();
    await turn(setup);
    expect([await first, await second]).toEqual([
      { settled: 1, waiting: 1 },
      expect.stringContaining('might repeat'),
    ]);
  });

  it('can be postponed only at its head', async () => {
    const { setup, one } = await setUp();
    const row = one.postpone(one.open[1] as Delivered, HOUR);
    await progress(setup);
    expect(one.refused.get(row)).toBe('SETTLEMENT_OUT_OF_ORDER');
  });

  it('is no longer a suspect', async () => {
    const { setup, one, postpone } = await setUp();
    void one.attachment?.detach('broken');
    one.open = [];
    await pass(setup, 2_100);
    await Promise.all([one.attach(setup.partition), turn(setup)]);
    expect(one.open.map(({ suspect }) => suspect)).toEqual([true]);
    await postpone();
    await pass(setup, HOUR);
    expect(one.open.map(({ suspect }) => suspect)).toEqual([false]);
  });

  it.each(['busy', ''])('keeps its second delay and the reason %j at the next leader', async (why) => {
    const { setup, one, explain, postpone } = await setUp();
    await postpone();
    await pass(setup, HOUR);
    const leases = one.leases();
    await postpone(why);
    const untilMs = setup.clock.wall + HOUR;
    await pass(setup, HOUR / 2);
    await nextLeader(setup);
    await Promise.all([one.attach(setup.partition, 1, leases), turn(setup)]);
    expect(one.lost()).toEqual(['LEASE_EXPIRED']);
    expect(await explain()).toMatchObject({ postponed: true, why, untilMs });
    await pass(setup, HOUR / 2);
    expect(one.open).toHaveLength(2);
  });

  it('stays delayed through a pause and a change of leader', async () => {
    const { setup, explain, act, postpone } = await setUp();
    await postpone();
    const untilMs = setup.clock.wall + HOUR;
    await pass(setup, HOUR / 2);
    await act({ type: 'pause', ...ACTOR });
    await nextLeader(setup);
    await pass(setup, 2_100);
    await act({ type: 'resume', ...ACTOR });
    expect(await explain()).toMatchObject({ postponed: true, untilMs });
  });

  it.each(['rewind', 'reset'])('continues at once after a %s', async (what) => {
    const { setup, one, act, postpone } = await setUp();
    await postpone();
    if (what === 'rewind') await act({ type: 'rewind', sequence: 1, ...ACTOR });
    else {
      await pin(setup, 1, 2);
      setup.definitions.set(definition(1, { generation: 2 }));
      setup.partition.definitionsChanged();
    }
    await progress(setup);
    expect(openOf(one)).toEqual(['a:1#1', 'a:2#1']);
  });

  it('continues after the messages that retention has removed', async () => {
    const { setup, one, postpone } = await setUp();
    await postpone();
    await produce(setup, 'a3');
    await remove(setup, 2);
    await pass(setup, HOUR);
    expect(openOf(one)).toEqual(['a:3#1']);
  });
});
