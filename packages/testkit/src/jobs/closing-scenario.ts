import { PARTITIONS } from '../nodes/topic-cluster.ts';
import { checkBlame, checkDone } from './job-checker.ts';
import type { JobScene } from './job-scene.ts';
import type { JobProgram, JobWorker } from './job-worker.ts';

const GROUPS = 16;
/** More than the deaths that park a message. */
const CLOSES = 7;
const KILLS = 2;
const LOOK_MILLISECONDS = 1_000;

/**
 * Long jobs outlast workers that begin to close and are then killed, and then workers that die
 * without a word. All jobs run together again after each of these.
 */
export async function playClosing(scene: JobScene): Promise<void> {
  const { random, runs, violations } = scene;
  let mayEnd = false;
  const program: JobProgram = {
    style: random.pick(['messages', 'tasks', 'steps'] as const),
    concurrency: GROUPS,
    job: async ({ signal }, worker) => {
      while (!mayEnd && !signal.aborted) await worker.work(LOOK_MILLISECONDS, signal);
      signal.throwIfAborted();
    },
  };
  await scene.subscribe({ steps: program.style === 'steps', maxDeliveries: random.pick([1, 5]) });
  const groups = Array.from({ length: GROUPS }, (_, at) => `job-${at}`);
  await Promise.all(groups.map((group) => scene.send(group, ['long'])));
  for (let left = 1 + random.below(3); left > 0; left--) scene.startWorker(program);
  const untilAllRun = async (): Promise<void> => {
    await scene.untilCalm();
    await scene.until('together: not all jobs run at once', () => {
      violations.push(...checkBlame(runs, scene.counts.deaths));
      return runs.filter(({ stoppedAt }) => !Number.isFinite(stoppedAt)).length === GROUPS;
    });
  };
  await untilAllRun();
  for (let close = 0; close < CLOSES; close++) {
    const [oldest] = scene.workers as [JobWorker];
    scene.startWorker(program);
    if (random.chance(0.3)) await scene.move(random.pick(groups));
    await closeAndKill(scene, oldest);
    await untilAllRun();
  }
  for (let kill = 0; kill < KILLS; kill++) {
    for (const worker of scene.workers) scene.kill(worker);
    scene.counts.deaths++;
    scene.startWorker(program);
    await untilAllRun();
  }
  if (violations.length > 0) return;
  mayEnd = true;
  for (const group of await scene.untilEnded()) violations.push(`blame: ${group} is parked`);
  for (const group of groups) violations.push(...checkDone(group, [1], runs));
}

/** A leader may change before the close, or while it lasts. */
async function closeAndKill(scene: JobScene, worker: JobWorker): Promise<void> {
  const { random, scheduler } = scene;
  const change = random.pick(['none', 'none', 'none', 'before', 'during']);
  if (change === 'before') {
    scene.changeLeader(random.below(PARTITIONS));
    await scheduler.sleep(random.exponential(300));
  }
  if (random.chance(0.2)) worker.consumer.stop();
  else void worker.consumer.close({ timeout: random.pick([300, 30_000, 30_000]) });
  scene.counts.closes++;
  await scheduler.sleep(random.pick([0, 50, 1_000]));
  if (change === 'during') scene.changeLeader(random.below(PARTITIONS));
  if (random.chance(0.7)) await scene.untilCalm();
  scene.kill(worker);
}
