import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { QUEUED_BYTES_MAX } from '../../../src/api/call/answer-queue.ts';
import { STREAM_REPLY_BYTES_MAX } from '../../../src/api/call/gathered-answers.ts';
import { serveReplies } from '../../../src/api/call/node-answers.ts';
import { type ReplyQuestion, type ReplySink, replied } from '../../../src/contracts/replies.ts';
import { ASK_REPLIES, type RemoteAnswer, TELL_REPLIES } from '../../../src/partition-calls/replies.ts';

const REPLY_BYTES = 65_536;

/** A leader that has each reply, and sends nothing before `drain`. */
function leader() {
  const entry = Buffer.alloc(2 * REPLY_BYTES, 1);
  const told: RemoteAnswer[] = [];
  const planned: (() => void)[] = [];
  let handle: (from: number, body: Uint8Array) => Promise<unknown>;
  const calls = {
    handle: (_kind: number, handler: typeof handle) => {
      handle = handler;
    },
    call: async (_to: number, _kind: number, body: Uint8Array[]) => {
      told.push(...TELL_REPLIES.request.decode(Buffer.concat(body), 1 as never).answers);
      return Buffer.concat(TELL_REPLIES.answer.encode(null));
    },
  };
  const awaitReplies = ({ messages }: ReplyQuestion, sink: ReplySink) => {
    for (const place of messages.keys()) sink.answer(place, replied(entry.subarray(0, REPLY_BYTES)));
    return () => {};
  };
  const clock = { now: () => 0, soon: (work: () => void) => planned.push(work) };
  serveReplies({ calls, clock, partitions: { get: () => ({ awaitReplies }) } } as never);
  const ask = (ids: number[], receipts: number, cancelled: number[] = [], asker = 'a') => {
    const messages = Array(receipts).fill({ group: 'g', offset: 0, sequence: 1, routeEpoch: 1 });
    const questions = ids.map((id) => ({ id, shard: 1, subscription: 1, milliseconds: 1_000, messages }));
    return handle(2, Buffer.concat(ASK_REPLIES.request.encode({ asker, questions, cancelled } as never)));
  };
  const drain = async (): Promise<RemoteAnswer[]> => {
    for (const work of planned.splice(0)) work();
    await setImmediate();
    return told.splice(0);
  };
  return { entry, ask, drain };
}

const replyBytes = (told: RemoteAnswer[]) => told.reduce((sum, { answer }) => sum + answer.reply.length, 0);

it('drops the queued answers of a cancelled question, and of a process that has restarted', async () => {
  const { ask, drain } = leader();
  await ask([1], 2, [], 'before');
  await ask([2, 3], 2);
  await ask([], 0, [2]);
  expect((await drain()).map(({ id }) => id)).toEqual([3, 3]);
});

it('limits the queued replies of one question and of all, and answers the rest OVERLOADED', async () => {
  const { ask, drain } = leader();
  await ask([1, 2, 3, 4, 5, 6, 7, 8, 9, 10], 200);
  const told = await drain();
  expect(told).toHaveLength(2_000);
  expect(new Set(told.map(({ answer }) => answer.code))).toEqual(new Set(['', 'OVERLOADED']));
  expect(replyBytes(told.filter(({ id }) => id === 1))).toBe(STREAM_REPLY_BYTES_MAX);
  expect(replyBytes(told)).toBeLessThanOrEqual(QUEUED_BYTES_MAX);
  await ask([11], 1);
  expect(replyBytes(await drain())).toBe(REPLY_BYTES);
});

it('queues a copy of a reply, and not a view of its entry', async () => {
  const { entry, ask, drain } = leader();
  await ask([1], 1);
  entry.fill(2);
  expect((await drain())[0]?.answer.reply[0]).toBe(1);
});
