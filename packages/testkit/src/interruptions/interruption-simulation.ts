import { inspect } from 'node:util';
import { FEATURE_LEVEL, shrinkSizes } from '@seriatim/broker/internal';
import { PREVIOUS_LEVEL } from '../nodes/simulated-cluster.ts';
import { type OperationResult, simulateOperations } from '../operations/operation-simulation.ts';
import { Scene } from '../operations/scene.ts';
import { Random } from '../simulation/random.ts';
import { runCrowd } from './crowd.ts';
import { Interrupter } from './interrupter.ts';
import type { Places } from './places.ts';
import { handOver } from './replica-faults.ts';
import { type LateRead, watchState } from './state-watch.ts';

/**
 * Of so many seeds, one runs the simulation of operations. In every second cycle, one runs the
 * feature level of the previous release.
 */
const SEEDS_PER_CYCLE = 5;
/** The simulation of operations is interrupted for this long. */
const INTERRUPTED_MILLISECONDS = 30_000;
const RUN_MILLISECONDS_MAX = 900_000;
const DISK_BYTES = 2 ** 40;

/**
 * Runs one seed with small batches, and with walks that yield and rest. The sizes belong to the
 * process, so no other simulation may run at the same time. With `actions`, each seed has a crowd.
 */
export async function simulateInterruptions(
  seed: number,
  actions?: readonly string[],
  places?: Places,
): Promise<OperationResult> {
  const random = new Random(`interruptions ${seed}`);
  const sizes = random.fork('sizes');
  const restoreSizes = shrinkSizes((usual) => (sizes.chance(0.1) ? usual : 1 + sizes.below(3)));
  let faults: string[] = [];
  const onRejection = (error: unknown): void => void faults.push(`crash: ${inspect(error)}`);
  const lateReads = new Map<string, string>();
  const onLateRead = (read: LateRead): void => {
    places?.readLate(read);
    // The run goes on, so that it also shows what harm the read does.
    if (read.allowedBy === undefined) lateReads.set(read.reader, `late read: ${read.details}`);
  };
  const interrupt = (scene: Scene): (() => void) => {
    const interrupter = new Interrupter(scene, random.fork('walks'), places);
    faults = scene.world.faults;
    scene.hasHadFault = true;
    scene.world.ports = {
      onClock: (clock) => interrupter.attach(clock),
      watchState: (state, term) => watchState(state, term, onLateRead),
    };
    return () => {
      interrupter.isCalm = true;
    };
  };
  process.on('unhandledRejection', onRejection);
  try {
    const result =
      actions === undefined && seed % SEEDS_PER_CYCLE === 0
        ? await simulateOperations(
            seed,
            undefined,
            (scene) => void changeLeaders(scene).then(interrupt(scene)),
          )
        : await simulateCrowd(crowdScene(seed, random), actions, interrupt);
    return { ...result, violations: [...result.violations, ...lateReads.values()] };
  } finally {
    process.off('unhandledRejection', onRejection);
    restoreSizes();
  }
}

async function changeLeaders(scene: Scene): Promise<void> {
  while (scene.now < INTERRUPTED_MILLISECONDS) {
    await scene.sleep(scene.random.exponential(2_000));
    if (scene.pending.length > 0 && scene.handlersFail && scene.founders.length > 1) handOver(scene);
  }
}

function crowdScene(seed: number, random: Random): Scene {
  const groups = Array.from({ length: random.pick([6, 12, 24]) }, (_, at) => `g${at}`);
  const scene = new Scene(random, 3, groups);
  if (seed % (2 * SEEDS_PER_CYCLE) === 2) scene.world.olderLevel = PREVIOUS_LEVEL;
  scene.count(`level${scene.world.olderLevel ?? FEATURE_LEVEL}`);
  for (const node of scene.founders) scene.world.disk(node).capacityBytes = DISK_BYTES;
  return scene;
}

async function simulateCrowd(
  scene: Scene,
  actions: readonly string[] | undefined,
  interrupt: (scene: Scene) => () => void,
): Promise<OperationResult> {
  const { events, faults, scheduler, terms } = scene.world;
  await scheduler
    .finish(runCrowd(scene, actions, interrupt(scene)), RUN_MILLISECONDS_MAX)
    .catch((error: Error) => faults.push(error.message));
  scene.count('stepDowns', terms.stepDowns);
  scene.count('sleep', scene.ledger.changes.filter((change) => change === 'sleep').length);
  scene.count('virtualSeconds', Math.round(scene.now / 1_000));
  return { violations: faults, events, trace: scheduler.trace, counts: scene.counts };
}
