import type { NodeId, ShardId } from '@seriatim/multiraft';
import { expect, it } from 'vitest';
import { ManualClock } from '../../../testkit/test/support/manual-clock.ts';
import { type CutPhase, takeCut } from '../../src/backup/cut.ts';

type Answer = { readonly index: number; readonly term: number } | null;

/** Node 1 leads shard 1, and answers as `answer` says. Node 2 is down. */
function cutOf(answer: (phase: CutPhase, round: number) => Answer, isDeleted = false) {
  const clock = new ManualClock();
  const phases: CutPhase[] = [];
  const cut = takeCut({
    clock,
    nodes: [1, 2] as NodeId[],
    shards: new Map([[1 as ShardId, 'the meta shard']]),
    isDeleted: () => isDeleted,
    ask: async (node, phase) => {
      if (node === 2) throw new Error('down');
      clock.advance(10);
      const position = answer(phase, phases.push(phase));
      return position === null ? [] : [{ shard: 1, ...position }];
    },
  });
  return { cut, phases };
}

it('asks until two rounds agree', async () => {
  const { cut } = cutOf((phase, round) => ({ index: phase === 'confirm' ? 9 : Math.min(round, 5), term: 1 }));
  expect(await cut).toEqual([{ shard: 1, index: 5, term: 1 }]);
});

it('gives up and unpauses the writes if a shard never stands still', async () => {
  const { cut, phases } = cutOf((_phase, index) => ({ index, term: 1 }));
  await expect(cut).rejects.toThrow('did not stand still');
  expect(phases.at(-1)).toBe('confirm');
});

it('pauses nothing while a shard has no leader', async () => {
  const { cut, phases } = cutOf(() => null);
  await expect(cut).rejects.toMatchObject({ code: 'NO_LEADER' });
  expect(phases).toEqual(['look']);
});

it('does without a shard whose topic was deleted meanwhile', async () => {
  const { cut } = cutOf((phase) => (phase === 'confirm' ? null : { index: 1, term: 1 }), true);
  expect(await cut).toEqual([]);
});

it.each<[CutPhase, Answer]>([
  ['pause', null],
  ['confirm', null],
  ['confirm', { index: 1, term: 2 }],
])('refuses if the answer to the phase %s is %j', async (changed, answer) => {
  const { cut } = cutOf((phase) => (phase === changed ? answer : { index: 1, term: 1 }));
  await expect(cut).rejects.toThrow('a leader changed');
});
