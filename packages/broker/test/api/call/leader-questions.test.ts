import { setImmediate } from 'node:timers/promises';
import { RefusalError } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { LeaderQuestions } from '../../../src/api/call/leader-questions.ts';
import { ASK_REPLIES } from '../../../src/partition-calls/replies.ts';

/** An asker whose calls reach the leader, but get no answer. */
function asker() {
  const arrived: { asked: number[]; cancelled: readonly number[] }[] = [];
  const failures: (() => void)[] = [];
  const lost: string[] = [];
  const call = (_to: number, _kind: number, body: Uint8Array[]) => {
    const { questions, cancelled } = ASK_REPLIES.request.decode(Buffer.concat(body), 1 as never);
    arrived.push({ asked: questions.map(({ id }) => id), cancelled });
    return new Promise((_resolve, reject) => {
      failures.push(() => reject(new RefusalError('DEADLINE', 'no answer', { outcome: 'unknown' })));
    });
  };
  const context = { calls: { handle: () => {}, call }, clock: { now: () => 0, soon: queueMicrotask } };
  const questions = new LeaderQuestions({ ...context, token: () => 'a' } as never);
  const ask = (group: string) => {
    const messages = [{ group, offset: 0, sequence: 1, routeEpoch: 1 }];
    const question = { subscription: 1 as never, milliseconds: 1_000, messages };
    return questions.ask(2 as never, 1 as never, question, { answer() {}, lost: () => lost.push(group) });
  };
  const failCall = async (): Promise<void> => {
    failures.shift()?.();
    await setImmediate();
  };
  return { arrived, lost, ask, failCall };
}

it('cancels the questions of a failed call once, and then makes no further call', async () => {
  const { arrived, lost, ask, failCall } = asker();
  const cancelFirst = ask('a');
  ask('b');
  await setImmediate();
  cancelFirst();
  for (let round = 0; round < 3; round++) await failCall();
  expect(lost).toEqual(['b']);
  expect(arrived).toEqual([
    { asked: [1, 2], cancelled: [] },
    { asked: [], cancelled: [1, 2] },
  ]);
});

it('cancels each repeat of a question no later than it sends the next one', async () => {
  const { arrived, ask, failCall } = asker();
  ask('a');
  await setImmediate();
  ask('a');
  await failCall();
  ask('a');
  await failCall();
  expect(arrived).toEqual([
    { asked: [1], cancelled: [] },
    { asked: [2], cancelled: [1] },
    { asked: [3], cancelled: [2] },
  ]);
});
