import { it } from 'vitest';
import { runMovesModel } from '../../../../partition/leader/moves/moves-world.ts';

/** MODEL_RUNS: more of them, for a change in moves. */
const RUNS = Number(process.env['MODEL_RUNS'] ?? 150);

it(
  'moves, ends and begins groups without losing their order',
  () => runMovesModel({ numRuns: RUNS }),
  600_000,
);

it('delivers a moved group when the stream of its last acknowledgement has broken', () => {
  const steps = [
    [0, 4, 0],
    [4, 25, 0],
    [8, 0, 4],
    [8, 0, 0],
    [6, 0, 16],
    [0, 46, 0],
    [8, 3, 4],
  ];
  return runMovesModel({ numRuns: 1, examples: [[steps]] });
});

it('continues a moved group that has gone to sleep', () => {
  const steps = [13, 0, 4, 13, 0, 0].map((operation) => [operation, 0, 0]);
  return runMovesModel({ numRuns: 1, examples: [[steps]] });
});
