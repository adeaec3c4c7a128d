import type { ClusterResult } from '../nodes/faulty-cluster.ts';
import { Random } from '../simulation/random.ts';
import { playCancel } from './cancel-scenario.ts';
import { playClosing } from './closing-scenario.ts';
import { checkRoom } from './job-checker.ts';
import { JobScene } from './job-scene.ts';
import { playKiller } from './killer-scenario.ts';

const SCENARIOS: Readonly<Record<string, (scene: JobScene) => Promise<void>>> = {
  killer: playKiller,
  closing: playClosing,
  cancel: playCancel,
};
const RUN_MILLISECONDS_MAX = 3_600_000;

/** What happened. */
export type JobSimulationResult = ClusterResult & JobScene['counts'] & { readonly suspects: number };

/** Runs one seed of long jobs on whole nodes. The seeds take turns among the `scenarios`. */
export async function simulateJobs(
  seed: number,
  scenarios: readonly string[] = Object.keys(SCENARIOS),
): Promise<JobSimulationResult> {
  const name = scenarios[seed % scenarios.length] ?? '';
  const play = SCENARIOS[name];
  if (play === undefined) throw new Error(`"${name}" is none of ${Object.keys(SCENARIOS).join(', ')}`);
  const scene = new JobScene(new Random(`jobs/${name}/${seed}`));
  const { cluster, counts, runs, violations } = scene;
  try {
    await cluster.form();
    await cluster.scheduler.finish(play(scene), RUN_MILLISECONDS_MAX);
  } catch (error) {
    violations.push(error instanceof Error ? error.message : String(error));
  }
  const suspects = runs.filter(({ attempt }) => attempt > 1).length;
  return { ...counts, suspects, ...cluster.result([...checkRoom(runs), ...violations]) };
}
