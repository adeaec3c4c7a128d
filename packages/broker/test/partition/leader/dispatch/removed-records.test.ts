import { POISON_POLICY_SKIP } from '@seriatim/protocol';
import { describe, expect, it } from 'vitest';
import type { TopicId } from '../../../../src/contracts/cluster.ts';
import type { SubscriptionId } from '../../../../src/contracts/subscription.ts';
import { encodeRemoveBefore } from '../../../../src/partition/state/command.ts';
import type { Setup } from '../../setup.ts';
import { consumer, pass, produce, progress, subscribed, turn } from './subscribed.ts';

const ID = 1 as SubscriptionId;
const ANY_HEAD = { headSequence: 0, who: '', why: '' };

/** Raises the low watermark. Memory and segments still have the records. */
async function hide(setup: Setup, lowWatermark: number): Promise<void> {
  setup.shard.propose(
    encodeRemoveBefore({ timestamp: setup.clock.wall, lowWatermark, firstIndex: 0 }),
    () => {},
  );
  await turn(setup);
}

async function ask<T>(
  setup: Setup,
  call: (at: Setup['partition']['administration'], deadline: number) => Promise<T>,
): Promise<T> {
  const answer = call(setup.partition.administration, setup.clock.time + 1_000);
  await turn(setup);
  return answer;
}

/** Message 1 of group a is rejected; 2 and 3 wait behind it. */
async function rejected(settings: Parameters<typeof subscribed>[0] = {}) {
  const setup = await subscribed(settings);
  setup.letterResult = { type: 'retry' };
  await produce(setup, 'a1 a2 a3');
  const one = await consumer(setup, 'one');
  for (const message of one.open.slice(0, 1)) one.reject(message);
  await progress(setup);
  const gaps = () =>
    one.events.flatMap((event) =>
      event.type === 'fell-behind' ? [[event.firstSequence, event.lastSequence]] : [],
    );
  return { setup, one, gaps, again: () => one.contents().slice(3) };
}

describe('a failed message that retention removed', () => {
  it('is explained as removed, and no other message is shown in its place', async () => {
    const { setup } = await rejected();
    const explain = () => ask(setup, (at, deadline) => at.explain(ID, 'a', deadline));
    expect(Buffer.from((await explain()).headMessage).toString()).toContain(':1');
    await hide(setup, 2);
    const { headMessage, next } = await explain();
    expect(headMessage).toHaveLength(0);
    expect(next).toMatch(/^Retention removed the failed message and 1 later one\./);
  });

  it.each(['retry', 'skip'] as const)('is not delivered after %s', async (type) => {
    const { setup, again, gaps } = await rejected();
    await hide(setup, 2);
    await ask(setup, (at, deadline) => at.act(ID, 'a', { type, ...ANY_HEAD }, deadline));
    expect([again(), gaps()]).toEqual([['a:3'], [[1, 2]]]);
  });

  it('is reported to a consumer, also if nothing of its group is left', async () => {
    const { setup, again, gaps } = await rejected();
    await hide(setup, 3);
    await ask(setup, (at, deadline) => at.act(ID, 'a', { type: 'skip', ...ANY_HEAD }, deadline));
    await produce(setup, 'a4');
    expect([again(), gaps()]).toEqual([['a:4'], [[1, 3]]]);
  });

  it('is not delivered in place of its dead letter', async () => {
    const { setup, again } = await rejected({
      poisonPolicy: POISON_POLICY_SKIP,
      deadLetterTopic: 2 as TopicId,
    });
    await hide(setup, 1);
    await pass(setup, 200);
    expect(again()).toEqual(['a:2', 'a:3']);
  });
});

it('does not deliver messages that were read ahead before retention removed them', async () => {
  const setup = await subscribed();
  await produce(setup, 'a1 a2 b1 c1 a3 c2');
  const one = await consumer(setup, 'one', 1);
  await hide(setup, 4);
  one.grant(100);
  for (let round = 0; round < 2; round++) {
    await turn(setup);
    one.ackAll();
    await progress(setup);
  }
  expect(one.contents().sort()).toEqual(['a:1', 'a:3', 'c:2']);
  expect(await ask(setup, (at, deadline) => at.lag(ID, 0, deadline))).toMatchObject({
    lost: 3,
    unsettled: 0,
  });
});
