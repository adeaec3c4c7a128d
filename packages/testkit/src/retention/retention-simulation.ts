import { handOver } from '../interruptions/replica-faults.ts';
import { type Action, QUICK_EXPIRY, reset } from '../operations/actions.ts';
import { unlessRefused } from '../operations/clients.ts';
import { FAULTS } from '../operations/faults.ts';
import { ORDERS } from '../operations/ledger.ts';
import { formCluster, type OperationResult } from '../operations/operation-simulation.ts';
import { Scene } from '../operations/scene.ts';
import { Random } from '../simulation/random.ts';
import { SCENARIOS } from './scenarios.ts';

const GROUPS = Array.from({ length: 10 }, (_, at) => `g${at}`);
const RUN_MILLISECONDS_MAX = 900_000;

const DISTURBANCES: Readonly<Record<string, Action | undefined>> = {
  move: ({ clients, groups, random }, group) =>
    // The scenarios park the first group.
    clients.admin.routes.move(ORDERS, [random.pick([group, ...groups.slice(0, 1)])], random.below(2)),
  sleep: async (scene) => {
    await scene.clients.admin.topics.alter(ORDERS, QUICK_EXPIRY);
    await scene.sleep(1_500);
  },
  reset: (scene) => reset(scene, 'earliest'),
  handOver,
  kill: FAULTS['kill'],
  killAfterRemoval: FAULTS['killAfterRemoval'],
  powerCut: FAULTS['powerCut'],
};

/**
 * Runs one seed: a scenario amid disturbances, with the checkers of the simulation of operations.
 * `actions` names the disturbances, and may name the scenario. By default, the seed chooses them.
 */
export async function simulateRetention(seed: number, actions?: readonly string[]): Promise<OperationResult> {
  const random = new Random(`retention ${seed}`);
  const scene = new Scene(random, random.pick([1, 3, 3]), GROUPS);
  const { scheduler, faults, events } = scene.world;
  const scenarios = Object.keys(SCENARIOS);
  const scenario = actions?.find((name) => name in SCENARIOS) ?? `${scenarios[seed % scenarios.length]}`;
  const names =
    actions?.filter((name) => name !== scenario) ??
    Object.keys(DISTURBANCES).filter(() => random.chance(0.5));
  const disturb = async (): Promise<void> => {
    if (names.length === 0) return;
    const name = random.pick(names);
    const action = DISTURBANCES[name];
    if (action === undefined)
      throw new Error(`"${name}" is none of ${[...scenarios, ...Object.keys(DISTURBANCES)].join(', ')}`);
    scene.world.note(`> ${name}`);
    await Promise.resolve(action(scene, random.pick(GROUPS))).then(() => scene.count(name), unlessRefused);
  };
  const run = async (): Promise<void> => {
    await formCluster(scene);
    await SCENARIOS[scenario]?.(scene, disturb);
    scene.count(scenario);
  };
  await scheduler.finish(run(), RUN_MILLISECONDS_MAX).catch((error: Error) => faults.push(error.message));
  scene.count('groupsAsleep', scene.ledger.changes.filter((change) => change === 'sleep').length);
  scene.count('virtualSeconds', Math.round(scene.now / 1_000));
  return { violations: faults, events, trace: scheduler.trace, counts: scene.counts };
}
