import { it } from 'vitest';
import { runMovesModel } from './moves-world.ts';

/** MODEL_RUNS: more of them, for a change in moves. */
const RUNS = Number(process.env['MODEL_RUNS'] ?? 150);

it(
  'moves, ends and begins groups without losing their order',
  () => runMovesModel({ numRuns: RUNS }),
  600_000,
);
