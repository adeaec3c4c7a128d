import type { NodeId, ShardId } from '@seriatim/multiraft';
import { expect, it } from 'vitest';
import { ManualClock } from '../../../testkit/test/support/manual-clock.ts';
import { type CutStep, takeCut } from '../../src/backup/cut.ts';

type Answer = { readonly index: number; readonly term: number } | null;

/** Node 1 leads shard 1, and answers as `answer` says. Node 2 is down. */
function cutOf(answer: (step: CutStep, round: number) => Answer, isDeleted = false) {
  const clock = new ManualClock();
  const steps: CutStep[] = [];
  const cut = takeCut({
    clock,
    nodes: [1, 2] as NodeId[],
    shards: new Map([[1 as ShardId, 'the meta shard']]),
    isDeleted: () => isDeleted,
    ask: async (node, step) => {
      if (node === 2) throw new Error('down');
      clock.advance(10);
      const position = answer(step, steps.push(step));
      return position === null ? [] : [{ shard: 1, ...position }];
    },
  });
  return { cut, steps };
}

it('asks until two rounds agree', async () => {
  const { cut } = cutOf((step, round) => ({ index: step === 'confirm' ? 9 : Math.min(round, 5), term: 1 }));
  expect(await cut).toEqual([{ shard: 1, index: 5, term: 1 }]);
});

it('gives up and unpauses the writes if a shard never stands still', async () => {
  const { cut, steps } = cutOf((_step, index) => ({ index, term: 1 }));
  await expect(cut).rejects.toThrow('did not stand still');
  expect(steps.at(-1)).toBe('confirm');
});

it('pauses nothing while a shard has no leader', async () => {
  const { cut, steps } = cutOf(() => null);
  await expect(cut).rejects.toMatchObject({ code: 'NO_LEADER' });
  expect(steps).toEqual(['look']);
});

it('does without a shard whose topic was deleted meanwhile', async () => {
  const { cut } = cutOf((step) => (step === 'confirm' ? null : { index: 1, term: 1 }), true);
  expect(await cut).toEqual([]);
});

it.each<[CutStep, Answer]>([
  ['pause', null],
  ['confirm', null],
  ['confirm', { index: 1, term: 2 }],
])('refuses if the answer to the step %s is %j', async (changed, answer) => {
  const { cut } = cutOf((step) => (step === changed ? answer : { index: 1, term: 1 }));
  await expect(cut).rejects.toThrow('a leader changed');
});
