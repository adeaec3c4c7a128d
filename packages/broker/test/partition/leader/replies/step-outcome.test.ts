import { randomBytes } from 'node:crypto';
import { SUBSCRIPTION_START_LATEST } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import type { MessagePlace } from '../../../../src/contracts/replies.ts';
import { TRACE_BYTES_MAX } from '../../../../src/partition/leader/replies/step-outcome.ts';
import { CANCELS_KEPT } from '../../../../src/partition/state/cancelled-ranges.ts';
import { ACTIONS_KEPT } from '../../../../src/partition/state/subscription-progress.ts';
import { batch } from '../../batches.ts';
import { definition } from '../../fake-definitions.ts';
import { pin, restart } from '../dispatch/subscribed.ts';
import { ACTOR, ask, passRounds, reply, review, send, WINDOW_MILLISECONDS, withCalls } from './replying.ts';

const [YES, NO, UNKNOWN] = ['committed', 'not-committed', 'unknown'];
const LATEST = { kind: SUBSCRIPTION_START_LATEST, offset: 0, time: 0 };

/** All messages have the group a. A failure is final. */
async function setUp(settings = {}) {
  const scene = await withCalls();
  const { call, one, setup } = scene;
  setup.definitions.change(1, { maxDeliveries: 1, ...settings });
  const handle = async (how: 'works' | 'fails'): Promise<void> => {
    await review(setup);
    if (how === 'works') reply(one, null);
    else one.step('', [], 'broken');
    await review(setup);
  };
  return {
    ...scene,
    handle,
    act: (type: string, fields = {}) => call('act', 1, 'a', { ...ACTOR, type, headSequence: 0, ...fields }),
    async sent(how: 'works' | 'fails'): Promise<MessagePlace> {
      const receipt = await send(setup, 'a');
      await handle(how);
      return receipt;
    },
    async outcomes(...receipts: MessagePlace[]): Promise<string[]> {
      const answers = await Promise.all(receipts.map((receipt) => ask(setup, receipt)));
      return answers.map(({ stepOutcome }) => stepOutcome);
    },
  };
}

it('a step without a reply is committed, and needs no search', async () => {
  const { sent, setup } = await setUp();
  const receipt = await sent('works');
  setup.source.entries = () => Promise.reject(new Error('no read'));
  expect(await ask(setup, receipt)).toMatchObject({
    stepOutcome: YES,
    message: 'its step was committed; it gave no reply',
  });
});

it('a step whose reply has expired is committed', async () => {
  const { one, outcomes, setup } = await setUp();
  const receipt = await send(setup, 'a');
  reply(one, 'A');
  await passRounds(setup, 3 * WINDOW_MILLISECONDS);
  expect(await outcomes(receipt)).toEqual([YES]);
});

it.each(['skip', 'discard', 'dead letter'])('each leader tells a %s from its neighbours', async (type) => {
  const isLetter = type === 'dead letter';
  const { act, handle, outcomes, sent, setup } = await setUp(
    isLetter ? { poisonPolicy: 1, deadLetterTopic: 2 } : {},
  );
  const receipts = [await sent('works'), await sent('fails'), await send(setup, 'a')];
  if (!isLetter) await act(type);
  if (type !== 'discard') await handle('works');
  receipts.push(await sent('works'));
  const expected = [YES, NO, type === 'discard' ? NO : YES, YES];
  expect(await outcomes(...receipts)).toEqual(expected);
  await restart(setup);
  expect(await outcomes(...receipts)).toEqual(expected);
});

it.each([
  ['works', 'fails', YES],
  ['fails', 'works', YES],
  ['fails', 'fails', NO],
] as const)('a message that %s, and %s after a rewind, is %s', async (first, second, outcome) => {
  const { act, handle, outcomes, sent } = await setUp();
  const receipt = await sent(first);
  if (first === 'fails') await act('skip');
  await act('rewind', { sequence: 1 });
  await handle(second);
  if (second === 'fails') await act('skip');
  expect(await outcomes(receipt)).toEqual([outcome]);
});

it('a message before the start has no step, but one before a reset may have', async () => {
  const { outcomes, sent, setup } = await setUp();
  const receipt = await sent('works');
  setup.definitions.set(definition(2, { steps: true }));
  await pin(setup, 2, 1, LATEST);
  expect((await ask(setup, receipt, 2)).stepOutcome).toBe(NO);
  const unhandled = await send(setup, 'a');
  setup.definitions.change(1, { generation: 2 });
  await pin(setup, 1, 2, LATEST);
  expect(await outcomes(receipt, unhandled)).toEqual([UNKNOWN, UNKNOWN]);
});

it('a skip counts when the list of actions has lost it', async () => {
  const { act, outcomes, sent, setup } = await setUp();
  const receipt = await sent('fails');
  await act('skip');
  const progress = setup.partition.state.subscriptions.get(1);
  for (let left = ACTIONS_KEPT; left > 0; left--) progress.note({ ...progress.actions[0], action: 'pause' });
  expect(await outcomes(receipt, await sent('works'))).toEqual([NO, YES]);
});

it('a long log hides no late skip, but a step that it hides is unknown', async () => {
  const { act, done, handle, outcomes, sent, setup } = await setUp();
  const receipts = [await sent('fails'), await send(setup, 'a')];
  // The limit counts stored bytes, so the values must not compress.
  const values = [`:${randomBytes((TRACE_BYTES_MAX / 16) * 0.75).toString('base64')}`];
  for (let left = 17; left > 0; left--)
    await done(setup.partition.append(batch([{ group: 'a', values }]), setup.clock.time + 1_000));
  await review(setup);
  await act('skip');
  await handle('works');
  expect(await outcomes(...receipts)).toEqual([NO, UNKNOWN]);
});

it('a log that is unreadable, or a deletion, leaves the outcome unknown', async () => {
  const { act, call, outcomes, sent, setup } = await setUp();
  const receipt = await sent('fails');
  await act('skip');
  setup.source.entries = () => Promise.reject(new Error('no read'));
  expect(await outcomes(receipt)).toEqual([UNKNOWN]);
  const unhandled = await send(setup, 'b');
  await call('deleteStay', { ...ACTOR, group: 'b', routeEpoch: 1, isPresent: true, refused: [] });
  expect(await outcomes(unhandled)).toEqual([UNKNOWN]);
});

it('the log tells a cancel that the partition no longer remembers', async () => {
  const { call, sent, setup } = await setUp();
  const [handled, first] = [await sent('works'), await sent('fails')];
  const stay = { group: 'a', routeEpoch: first.routeEpoch, upTo: first.sequence };
  await call('cancelStay', { id: 1, generation: 1 }, stay);
  const { cancels, rows } = setup.partition.state.subscriptions.get(1);
  const other = { ...rows.row(0), routeEpoch: 99 };
  for (let left = CANCELS_KEPT; left > 0; left--) cancels.add(rows.key(0), 1, other);
  expect(cancels.lastWith(rows.key(0), first.routeEpoch, first.sequence)).toBe(0);
  expect(await ask(setup, first)).toMatchObject({ text: 'CANCELLED', stepOutcome: NO });
  expect(await ask(setup, handled)).toMatchObject({ text: 'NO_REPLY', stepOutcome: YES });
});
