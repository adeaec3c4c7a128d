/** Runs the model of moves as a program of its own, for mistakes put in on purpose. */
import { runMovesModel } from './moves-world.ts';

const [runs = '1000'] = process.argv.slice(2);
try {
  await runMovesModel({ numRuns: Number(runs), seed: 1 });
  console.log('nothing noticed');
} catch (error) {
  console.log(`noticed: ${error instanceof Error ? error.message : String(error)}`);
}
