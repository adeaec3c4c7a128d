import { RefusalError } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { COMMAND_END, encodeForget } from '../../../../src/partition/state/command.ts';
import * as library from '../../../mistakes/library.ts';
import { replyMistakes } from '../../../mistakes/replies.ts';
import { replay } from '../../setup.ts';
import { nextLeader, pass, remove, turn } from '../dispatch/subscribed.ts';
import {
  ACTOR,
  ask,
  passRounds,
  reply,
  review,
  send,
  WINDOW_MILLISECONDS,
  wait,
  withCalls,
} from './replying.ts';

it.each(replyMistakes)('$title', ({ check }) => check(library));

it('a step without a reply waits for the next regular command', async () => {
  const { setup, one } = await withCalls();
  await send(setup, 'a');
  const before = setup.shard.proposed;
  reply(one, null);
  await turn(setup);
  expect(setup.shard.proposed).toBe(before);
  await pass(setup, 10);
  expect(setup.shard.proposed).toBe(before + 1);
});

it('a caller waits on while the handler fails, and hears the reason at its deadline', async () => {
  const { setup, one } = await withCalls();
  const receipt = await send(setup, 'a');
  const [hasty, patient] = [wait(setup, receipt, 50), wait(setup, receipt)];
  one.step('', [], 'too large');
  await review(setup);
  expect(hasty).toMatchObject({
    text: 'DEADLINE',
    message: expect.stringMatching(/will still be handled.*After the delay.*the later ones\.$/),
    reason: 'invalid step: too large',
  });
  await pass(setup, 100);
  reply(one, 'at last');
  await turn(setup);
  expect(patient.text).toBe('at last');
});

it('thousands of callers time out without a read', async () => {
  const { setup } = await withCalls();
  const receipt = await send(setup, 'a');
  const callers = Array.from({ length: 5_000 }, () => wait(setup, receipt, 1_000));
  const { source } = setup;
  const reads = source.reads + source.groupReads;
  await pass(setup, 1_000);
  expect(new Set(callers.map(({ text, message }) => `${text} ${message.includes('Its holder')}`))).toEqual(
    new Set(['DEADLINE true']),
  );
  expect(source.reads + source.groupReads).toBe(reads);
});

it.each(['skip', 'discard'])(
  'a parked message blocks its callers, and has no reply after %s',
  async (type) => {
    const { setup, one, call } = await withCalls();
    setup.definitions.change(1, { maxDeliveries: 1 });
    const receipt = await send(setup, 'a');
    const caller = wait(setup, receipt);
    await review(setup);
    one.step('', [], 'too large');
    await review(setup);
    const parked = 'the group is parked. The message will still be handled.';
    expect(caller).toMatchObject({
      text: 'GROUP_BLOCKED',
      message: parked,
      reason: 'invalid step: too large',
    });
    await call('act', 1, 'a', { ...ACTOR, type, headSequence: 0 });
    const answer = await ask(setup, receipt);
    expect([answer.text, answer.message.includes('expired')]).toEqual(['NO_REPLY', false]);
  },
);

it('a dead letter has no reply', async () => {
  const { setup, one } = await withCalls();
  setup.definitions.change(1, { maxDeliveries: 1, poisonPolicy: 1, deadLetterTopic: 2 });
  const caller = wait(setup, await send(setup, 'a'));
  one.step('', [], 'too large');
  await review(setup);
  await review(setup);
  expect([caller.text, setup.letters.length > 0]).toEqual(['NO_REPLY', true]);
});

it('a paused subscription blocks its callers, and a reset under way decides nothing', async () => {
  const { setup } = await withCalls();
  const receipt = await send(setup, 'a');
  setup.definitions.change(1, { paused: true });
  expect((await ask(setup, receipt)).text).toBe('GROUP_BLOCKED');
  setup.definitions.change(1, { ready: false });
  expect((await ask(setup, receipt)).text).toBe('waits');
});

it('a message that retention has removed still gets the reply of its holder', async () => {
  const { setup, one } = await withCalls();
  const caller = wait(setup, await send(setup, 'a'));
  await remove(setup, 1);
  await review(setup);
  reply(one, 'in time');
  await turn(setup);
  expect(caller.text).toBe('in time');
});

it('a message that retention has removed before its delivery has no reply', async () => {
  const { setup } = await withCalls();
  setup.definitions.change(1, { paused: true });
  const receipt = await send(setup, 'a');
  await remove(setup, 1);
  const removed = { text: 'NO_REPLY', message: expect.stringContaining('retention has removed') };
  expect(await ask(setup, receipt)).toMatchObject({ ...removed, stepOutcome: 'unknown' });
});

it('a new leader reads a reply from the log, and never takes a failed read for no reply', async () => {
  const { setup, one } = await withCalls();
  const receipt = await send(setup, 'a');
  reply(one, 'A');
  await turn(setup);
  await nextLeader(setup);
  setup.source.command = () => Promise.reject(new RefusalError('RECORDS_DAMAGED', 'lost'));
  expect((await ask(setup, receipt)).text).toBe('RECORDS_DAMAGED');
  setup.source.command = async () => null;
  const caller = wait(setup, receipt);
  await review(setup);
  expect(caller.text).toBe('waits');
  delete setup.source.command;
  await review(setup);
  expect(caller.text).toBe('A');
});

it('a deleted subscription answers its callers, and loses its replies', async () => {
  const { setup, one } = await withCalls();
  await send(setup, 'a');
  reply(one, 'A');
  const caller = wait(setup, await send(setup, 'b'));
  setup.definitions.remove(1);
  await passRounds(setup, 10_000);
  const { replies } = setup.partition.state;
  expect([caller.text, replies.find(1, 0), replies.bytes]).toEqual(['UNKNOWN_SUBSCRIPTION', undefined, 0]);
});

it('callers beyond the limit are refused, until one has left', async () => {
  const { setup } = await withCalls({ callersMax: 1 });
  const receipt = await send(setup, 'a');
  const first = wait(setup, receipt);
  expect([first.text, wait(setup, receipt).text]).toEqual(['waits', 'OVERLOADED']);
  first.cancel();
  expect(wait(setup, receipt).text).toBe('waits');
});

it('all memory comes back after the window, and a replica agrees', async () => {
  const { setup, one } = await withCalls();
  await send(setup, 'a', 1);
  reply(one, 'A');
  await passRounds(setup, 20_000);
  expect(setup.partition.replies.count).toBe(1);
  expect(replay(setup.shard).hash()).toBe(setup.partition.state.hash());
  await passRounds(setup, 3 * WINDOW_MILLISECONDS);
  expect([setup.partition.replies.count, setup.partition.replies.memoryBytes]).toEqual([0, 0]);
});

it('a stamp from the future does not keep a reply for ever', async () => {
  const { setup, one } = await withCalls();
  await send(setup, 'a');
  reply(one, 'A');
  setup.clock.wall += 86_400_000;
  await passRounds(setup, 20_000);
  setup.clock.wall -= 86_400_000;
  await passRounds(setup, WINDOW_MILLISECONDS - 10_000);
  expect(setup.partition.replies.count).toBe(1);
  await passRounds(setup, WINDOW_MILLISECONDS);
  expect(setup.partition.replies.count).toBe(0);
});

it.each([
  ['without an id', (at: number) => Number(at === 0), 'A'],
  ['with ids, if there are no others', (at: number) => at + 1, 'NO_REPLY'],
])('at the limit, the oldest replies %s leave', async (_what, idOf, oldest) => {
  const { setup, one } = await withCalls({ repliesMax: 4 });
  const receipts = [];
  for (const [at, group] of [...'abcde'].entries()) {
    receipts.push(await send(setup, group, idOf(at)));
    reply(one, group.toUpperCase());
    await review(setup);
  }
  const texts = [];
  for (const at of [0, 1, 4]) texts.push((await ask(setup, receipts[at])).text);
  expect([texts, setup.partition.replies.count <= 4]).toEqual([[oldest, 'NO_REPLY', 'E'], true]);
});

it('at the limit, a reply with an id outlasts the replies without one in its own group', async () => {
  const { setup, one } = await withCalls({ repliesMax: 4 });
  const receipts = [];
  for (let at = 0; at < 12; at++) {
    receipts.push(await send(setup, 'a', Number(at === 0)));
    reply(one, `R${at}`);
    await review(setup);
  }
  const texts = [];
  for (const at of [0, 1, 11]) texts.push((await ask(setup, receipts[at])).text);
  expect([texts, setup.partition.replies.count <= 4]).toEqual([['R0', 'NO_REPLY', 'R11'], true]);
  expect(replay(setup.shard).hash()).toBe(setup.partition.state.hash());
});

it('each reply to a send with a live id stays, if the others free a sixteenth', async () => {
  const { setup, one } = await withCalls({ repliesMax: 5 });
  const first = await send(setup, 'a', 1, 4);
  reply(one, 'A1', 'A2', 'A3', 'A4');
  await review(setup);
  const plain = await send(setup, 'b', 0, 2);
  reply(one, 'B1', 'B2');
  await review(setup);
  const receipts = [0, 1, 2, 3].map((at) => ({ ...first, offset: first.offset + at, sequence: 1 + at }));
  const texts = [];
  for (const receipt of [...receipts, plain]) texts.push((await ask(setup, receipt)).text);
  expect(texts).toEqual(['A1', 'A2', 'A3', 'A4', 'NO_REPLY']);
});

it('a reply outlasts its message, but not its group', async () => {
  const { setup, one } = await withCalls();
  const receipt = await send(setup, 'a');
  reply(one, 'A');
  await review(setup);
  await remove(setup, 1);
  expect((await ask(setup, receipt)).text).toBe('A');
  const ends = [{ group: 0 as never, routeEpoch: 1, lastSequence: 1 }];
  setup.shard.propose(encodeForget(ends, COMMAND_END), () => {});
  await turn(setup);
  expect([setup.partition.group('a'), setup.partition.replies.count]).toEqual([null, 1]);
  const ended = { text: 'NO_REPLY', message: expect.stringContaining('its group has ended') };
  expect(await ask(setup, receipt)).toMatchObject({ ...ended, stepOutcome: 'committed' });
});
