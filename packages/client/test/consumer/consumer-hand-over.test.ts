import {
  CONSUME_EVENT_CODE_HANDED_OVER,
  CONSUME_EVENT_KIND_LEADER_CHANGED,
  SETTLEMENT_KIND_NACK,
} from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import type { ConsumedMessage } from '../../src/contracts/consumed-message.ts';
import { losses, setUp, take } from './consumer-setup.ts';
import { EVENT, type FakeStream } from './fake-consume-stream.ts';

describe('Consumer, at a planned hand-over', () => {
  it.each([
    ['was durable', 1],
    ['was on its way', 0],
  ])('lets a failure count once that %s', async (_, decidedRows) => {
    const { clock, subscriptions, consumer, publish } = setUp(1);
    publish(1, 1);
    subscriptions.answerMilliseconds = 'never';
    const member = consumer();
    const [message] = await clock.until(take(member, 1));
    message?.nack({ delay: 60_000 });
    await clock.pass(10);
    const changed = { kind: CONSUME_EVENT_KIND_LEADER_CHANGED, code: CONSUME_EVENT_CODE_HANDED_OVER };
    subscriptions.streams[0]?.tell({ ...EVENT, ...changed, partition: 0, leaderNode: 1, decidedRows });
    await clock.pass(2_000);
    expect(subscriptions.opens[1]?.open.resumeGroups).toEqual(decidedRows === 0 ? ['g0'] : []);
    member.abort();
  });
});

describe('Consumer, whose stream to the next leader lacks an answer', () => {
  /** The stream to n:2 has an unanswered acknowledgement of g1, and also holds g3. */
  async function stalled() {
    const scene = setUp(2);
    const { clock, subscriptions, consumer, publish } = scene;
    publish(4, 4);
    const member = consumer();
    const messages = await clock.until(take(member, 4));
    const of = (name: string) => messages.find(({ group }) => group === name) as ConsumedMessage;
    subscriptions.answerMilliseconds = 'never';
    of('g1').ack();
    await clock.pass(10);
    const stream = subscriptions.streams.find(({ address }) => address === 'n:2') as FakeStream;
    return { ...scene, member, of, stream, lost: losses(member) };
  }

  it('waits for as long as a failing hand-over holds the answer back', async () => {
    const { clock, subscriptions, member, stream, lost } = await stalled();
    subscriptions.changeLeader(0, 1, CONSUME_EVENT_CODE_HANDED_OVER);
    await clock.pass(1_400);
    expect(subscriptions.opens).toHaveLength(2);
    stream.answer(stream.rows, [], []);
    await clock.pass(20);
    expect(subscriptions.opens[2]?.open.resumeGroups.toSorted()).toEqual(['g0', 'g2', 'g3']);
    expect(lost).toEqual([]);
    member.abort();
  });

  it('settles other groups meanwhile, and pauses again when the answers continue', async () => {
    const { clock, subscriptions, member, of, stream, lost } = await stalled();
    subscriptions.publish(1, 'g3', 'second');
    const [second] = await clock.until(take(member, 1));
    subscriptions.changeLeader(0, 1, CONSUME_EVENT_CODE_HANDED_OVER);
    await clock.pass(10);
    of('g3').ack();
    await clock.pass(250);
    expect([subscriptions.settled(1, 'g3'), subscriptions.opens.length]).toEqual([1, 2]);
    stream.answer(1, [], []);
    await clock.pass(10);
    second?.ack();
    await clock.pass(100);
    expect(subscriptions.settled(1, 'g3')).toBe(1);
    stream.answer(2, [], []);
    await clock.pass(50);
    expect([subscriptions.settled(1, 'g3'), subscriptions.opens.length, lost]).toEqual([2, 3, []]);
    member.abort();
  });

  it('sends nothing more once slow answers come, so that the last ones arrive in time', async () => {
    const { clock, subscriptions, member, of, stream, lost } = await stalled();
    subscriptions.publish(1, 'g3', 'second');
    const [second] = await clock.until(take(member, 1));
    subscriptions.changeLeader(0, 1, CONSUME_EVENT_CODE_HANDED_OVER);
    await clock.pass(690);
    of('g3').ack();
    await clock.pass(10);
    stream.answer(1, [], []);
    await clock.pass(10);
    second?.nack({ delay: 60_000 });
    await clock.pass(680);
    stream.answer(2, [], []);
    await clock.pass(50);
    expect([subscriptions.opens.length, subscriptions.group(1, 'g3').failures, lost]).toEqual([3, 1, []]);
    member.abort();
  });

  it('names its leases before the new leader stops waiting for them', async () => {
    const { clock, subscriptions, member } = await stalled();
    subscriptions.changeLeader(0, 1, CONSUME_EVENT_CODE_HANDED_OVER);
    await clock.pass(1_600);
    expect(subscriptions.opens[2]?.open.resumeGroups).toContain('g0');
    member.abort();
  });

  it('hardly waits after a crash, even if it has first tried the dead node again', async () => {
    const { clock, subscriptions, member } = await stalled();
    subscriptions.down.add('n:1');
    subscriptions.breakNode('n:1');
    await clock.pass(1_000);
    subscriptions.changeLeader(0, 1);
    await clock.pass(130);
    expect(subscriptions.opens[2]?.open.resumeGroups).toContain('g0');
    member.abort();
  });

  it('hardly waits after an unplanned change of leader, and keeps a failure that it has not sent', async () => {
    const { clock, subscriptions, member, of } = await stalled();
    subscriptions.changeLeader(0, 1);
    await clock.pass(10);
    of('g3').nack({ delay: 60_000 });
    await clock.pass(120);
    expect(subscriptions.opens[2]?.open.resumeGroups).toContain('g0');
    expect(subscriptions.group(1, 'g3').failures).toBe(1);
    member.abort();
  });
});

describe('Consumer, whose stream breaks before it has sent a failure', () => {
  it('sends it after resuming, with the acknowledgement before it', async () => {
    const { clock, subscriptions, consumer, publish } = setUp(1);
    publish(2, 1);
    const member = consumer({ linger: 1_000 });
    const lost = losses(member);
    const [first, second] = await clock.until(take(member, 2));
    first?.ack();
    second?.nack({ delay: 60_000 });
    subscriptions.breakNode('n:1');
    await clock.pass(2_000);
    expect(subscriptions.group(0, 'g0')).toMatchObject({ settled: 1, failures: 1 });
    expect(subscriptions.rows.filter(({ kind }) => kind === SETTLEMENT_KIND_NACK)).toHaveLength(1);
    expect(lost).toEqual([]);
    await clock.until(member.close());
  });
});

describe('Consumer, whose stream breaks after a failure was refused as too much', () => {
  it('sends it again after resuming', async () => {
    const { clock, subscriptions, consumer, publish } = setUp(1);
    publish(1, 1);
    const member = consumer();
    const [message] = await clock.until(take(member, 1));
    subscriptions.refuse = () => 'OVERLOADED';
    message?.nack({ delay: 60_000 });
    await clock.pass(20);
    subscriptions.refuse = () => '';
    subscriptions.breakNode('n:1');
    await clock.pass(2_000);
    expect(subscriptions.group(0, 'g0').failures).toBe(1);
    member.abort();
  });
});
