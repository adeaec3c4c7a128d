import { TOPIC } from '../nodes/topic-cluster.ts';
import { type Cancel, checkCancel, checkDone, checkSteps, covers, type JobRun } from './job-checker.ts';
import type { JobScene } from './job-scene.ts';
import { JOBS, type JobProgram } from './job-worker.ts';

const GROUPS = ['a', 'b', 'c', 'd'] as const;
const ROUNDS = 12;
/** The longest outlasts the time in which a cancel must reach its worker. */
const JOB_MILLISECONDS = [0, 5, 50, 500, 15_000, 15_000] as const;

/** Jobs are cancelled while they wait or run, and while groups move and leaders change. */
export async function playCancel(scene: JobScene): Promise<void> {
  const { random, runs, violations } = scene;
  let isEnding = false;
  const program: JobProgram = {
    style: random.pick(['steps', 'steps', 'messages'] as const),
    concurrency: random.pick([2, 16]),
    // Some handlers ignore their signal, and return as if all were well.
    job: ({ value, signal }, worker) =>
      worker.work(isEnding ? 0 : Number(`${value}`), random.chance(0.3) ? undefined : signal),
  };
  await scene.subscribe({ steps: program.style === 'steps' });
  for (let left = 1 + random.below(2); left > 0; left--) scene.startWorker(program);
  const cancels: Cancel[] = [];
  for (let round = 0; round < ROUNDS; round++) cancels.push(await playRound(scene, random.pick(GROUPS)));
  await scene.untilCalm();
  isEnding = true;
  for (const group of await scene.untilEnded()) violations.push(`done: ${group} is parked`);
  for (const cancel of cancels) {
    violations.push(...checkCancel(cancel, runs));
    const covered = runs.filter((run) => covers(cancel, run));
    scene.counts.cancelled += cancel.cancelled;
    scene.counts.lateStarts += covered.filter(({ startedAt }) => startedAt > cancel.returnedAt).length;
  }
  scene.counts.abortsIgnored = runs.filter(({ stoppedAt, returnedAt }) => stoppedAt < returnedAt).length;
  for (const [group, last] of scene.sent) {
    const own = cancels.filter((cancel) => cancel.group === group);
    const stored = program.style === 'steps' ? await storedRuns(scene, group) : null;
    if (stored !== null) violations.push(...checkSteps(group, last, stored, own));
    const kept = scene.sequencesOf(group, Math.max(...own.map(({ upTo }) => upTo)));
    violations.push(...checkDone(group, kept, stored ?? runs));
  }
}

/** Sends jobs to one group, and cancels some of them. */
async function playRound(scene: JobScene, group: string): Promise<Cancel> {
  const { random, scheduler, cluster } = scene;
  const jobs = () => Array.from({ length: 1 + random.below(3) }, () => `${random.pick(JOB_MILLISECONDS)}`);
  if (random.chance(0.4)) await scene.untilCalm();
  await scene.send(group, jobs());
  const partitions = [await scene.partitionOf(group)];
  if (random.chance(0.4)) {
    partitions.push(await scene.move(group));
    await scene.send(group, jobs());
  }
  await scheduler.sleep(random.exponential(random.pick([3, 300])));
  const faultAt = random.pick(['never', 'never', 'before', 'during', 'after']);
  const fault = (): void => disturb(scene, random.pick(partitions));
  if (faultAt === 'before') {
    fault();
    await scheduler.sleep(random.exponential(500));
  }
  if (faultAt === 'during') scheduler.after(random.exponential(3), 'world', null, fault);
  const moving = random.chance(0.2) ? scene.move(group) : null;
  const upTo = Math.max(1, (scene.sent.get(group) ?? 0) - random.below(3));
  const calledAt = scheduler.now;
  const { cancelled } = await scene.admin.subscriptions.cancel(TOPIC, JOBS, group, { upTo });
  const returnedAt = scheduler.now;
  const tokenEpochs = cluster.committedStates().map(({ subscriptions }) => subscriptions.tokenEpoch);
  const wasCalm = scene.calmAt <= calledAt;
  if (faultAt === 'after') fault();
  await moving;
  return { group, upTo, returnedAt, cancelled, tokenEpochs, wasCalm };
}

function disturb(scene: JobScene, partition: number): void {
  const { random, cluster } = scene;
  const dice = random.next();
  if (dice < 0.7) scene.changeLeader(partition);
  else if (dice < 0.8) scene.disturb(() => cluster.pause());
  else scene.disturb(() => random.pick(scene.workers).transport.breakStream(random));
}

async function storedRuns({ admin, runs }: JobScene, group: string): Promise<JobRun[]> {
  const state = await admin.subscriptions.state(TOPIC, JOBS, group);
  return (JSON.parse(`${state ?? '[]'}`) as number[]).map((at) => runs[at] as JobRun);
}
