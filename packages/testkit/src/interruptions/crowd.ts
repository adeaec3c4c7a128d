import { FEATURE_LEVEL } from '@seriatim/broker/internal';
import { QUICK_EXPIRY, retain } from '../operations/actions.ts';
import { ORDERS } from '../operations/ledger.ts';
import { checkRoute } from '../operations/look-ups.ts';
import { form, handleAll } from '../operations/operation-simulation.ts';
import type { Scene } from '../operations/scene.ts';
import { Counters } from './counters.ts';
import { actionOf, CROWD_ACTIONS, CROWD_FAULTS, counterActions } from './crowd-actions.ts';
import { ReusedNames } from './reused-names.ts';

const ROUNDS = 100;
/** Actions come in bursts, so that they meet. Between two bursts, groups have the time to sleep. */
const BURST_ACTIONS = 6;
/** The mean pauses within a burst, and after it. */
const PAUSE_MILLISECONDS = 60;
const QUIET_MILLISECONDS = 1_500;
/** This action begins once, and lasts for the whole run. */
const REUSE_NAMES = 'reuseNames';

/**
 * Takes random actions on many groups, and waits for none of them. Then it calls `calm`, and checks
 * that each message is handled and each group is found. `actions` replaces the random subset.
 */
export async function runCrowd(
  scene: Scene,
  actions: readonly string[] | undefined,
  calm: () => void,
): Promise<void> {
  const { clients, groups, random, world } = scene;
  const level = world.olderLevel ?? FEATURE_LEVEL;
  const counters = new Counters(scene);
  const ofSteps = Object.keys(counterActions(counters));
  const names = actions ?? drawActions(scene, ofSteps);
  world.note(`level ${level}, ${groups.length} groups, actions ${names}`);
  await form(scene, undefined, actions === undefined);
  await clients.admin.topics.alter(ORDERS, QUICK_EXPIRY);
  if (random.chance(0.3)) await retain(scene, ORDERS, 1_500);
  if (names.some((name) => ofSteps.includes(name))) await counters.open();

  let round = 0;
  const goesOn = (): boolean => round < ROUNDS && world.faults.length === 0;
  const table = { ...CROWD_ACTIONS, ...CROWD_FAULTS, ...counterActions(counters) };
  const drawn = names.filter((name) => name !== REUSE_NAMES);
  if (names.includes(REUSE_NAMES)) scene.begin(new ReusedNames(scene).run(goesOn));
  for (; goesOn(); round++) {
    const name = round === 0 || drawn.length === 0 ? 'send' : random.pick(drawn);
    world.note(`> ${name}`);
    scene.begin(
      Promise.resolve(actionOf(table, name)(scene, random.pick(groups))).then(() => scene.count(name)),
    );
    await scene.sleep(
      random.exponential(random.chance(1 / BURST_ACTIONS) ? QUIET_MILLISECONDS : PAUSE_MILLISECONDS),
    );
  }

  world.note('> settle');
  calm();
  while (scene.pending.length > 0 && world.faults.length === 0) await scene.pending.pop();
  scene.handlersFail = false;
  await handleAll(scene, new Set(groups));
  for (const group of groups) await checkRoute(scene, group);
  scene.count('messages', scene.ledger.all(ORDERS).length);
}

function drawActions({ random }: Scene, ofSteps: readonly string[]): string[] {
  const some = (names: readonly string[], part: number): string[] => names.filter(() => random.chance(part));
  const usual = [
    ...['send', 'look', 'look', 'handOver'],
    ...some(['poison', 'move', 'reset', 'lagMeta', 'subscribeBriefly'], 0.6),
    ...some(Object.keys(CROWD_ACTIONS), 0.25),
    ...(random.chance(0.5) ? ['readState', ...some(ofSteps, 0.6)] : []),
  ];
  return [...usual, ...usual, ...some(Object.keys(CROWD_FAULTS), 0.3), ...some([REUSE_NAMES], 0.4)];
}
