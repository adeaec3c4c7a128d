/** What applications do with timers. Each action follows one timer, beside the later actions. */
import type { SeriatimError } from '@seriatim/client';
import { type Action, QUICK_EXPIRY } from './actions.ts';
import { unlessRefused } from './clients.ts';
import { ORDERS, TIMEOUT } from './ledger.ts';
import type { Scene } from './scene.ts';
import type { TimerCall } from './timer-checker.ts';

/** How a change travels: with a message, with one that the broker must refuse, or without one. */
type Way = 'send' | 'conflict' | 'alone';
type Ending = 'cancel' | 'replace' | 'fire';

/** A group sleeps only if its timers are more than a minute away. */
const FAR_MILLISECONDS = 65_000;
/** Idle nodes cost time too. So all far timers are set early, and a run waits only once. */
const FAR_TIMERS_UNTIL = 25_000;

export const TIMER_ACTIONS: Readonly<Record<string, Action>> = {
  payOrder: (scene, group) => scene.begin(follow(scene, group, 'send', 'cancel')),
  replaceTimer: (scene, group) => scene.begin(follow(scene, group, anyWay(scene), 'replace')),
  leaveTimer: (scene, group) => scene.begin(follow(scene, group, anyWay(scene), 'fire')),
  scheduleAlone: (scene, group) =>
    scene.begin(follow(scene, `empty ${group}`, 'alone', scene.random.pick(['cancel', 'cancel', 'fire']))),
};

export const FAR_TIMER_ACTIONS: Readonly<Record<string, Action>> = {
  farTimer: (scene, group) => {
    const after = farDelay(scene);
    return (
      after !== undefined &&
      scene.begin(followFar(scene, scene.random.pick([group, `far ${scene.timers.calls.length}`]), after))
    );
  },
  // The next actions then meet the wakes for these timers.
  awaitFarTimers: (scene) => {
    const dues = scene.timers.calls.map(({ timer }) => (timer?.due ?? 0) - scene.now);
    const left = Math.min(...dues.filter((due) => due > FAR_MILLISECONDS / 2));
    return Number.isFinite(left) && scene.sleep(left - scene.random.between(4_000, 7_000));
  },
};

/** The delay of a timer with which a group can sleep. Undefined: it is too late for one. */
export function farDelay({ now, random }: Scene): number | undefined {
  return now < FAR_TIMERS_UNTIL ? FAR_MILLISECONDS + random.below(3_000) : undefined;
}

/** Some of these timers are cancelled or replaced when their group has had the time to sleep. */
async function followFar(scene: Scene, group: string, after: number): Promise<void> {
  const { clients, ledger, random, timers } = scene;
  await clients.admin.topics.alter(ORDERS, QUICK_EXPIRY);
  const name = `timer ${timers.calls.length}`;
  const first = await change(scene, { group, name }, anyWay(scene), after);
  if (first.outcome !== 'applied' || random.chance(0.6)) return;
  await scene.sleep(random.between(1_000, 3_000));
  const isAsleep = ledger.sleepers.current(ORDERS, group) !== undefined;
  const { outcome } = await change(scene, { group, name }, anyWay(scene), random.pick([null, 100]), first);
  if (isAsleep && outcome === 'applied') scene.count('timersChangedAsleep');
}

async function follow(scene: Scene, group: string, way: Way, ending: Ending): Promise<void> {
  const { random, timers, clients } = scene;
  const name = `timer ${timers.calls.length}`;
  const delay = (): number => random.pick([100, 400, 1_500]);
  const first = await change(scene, { group, name }, way, delay());
  if (first.outcome !== 'applied' || first.timer === null) return;
  const { due, value } = first.timer;
  const nearDue = (): Promise<void> => scene.sleep(Math.max(0, due - scene.now + random.between(-50, 50)));
  if (random.chance(0.2))
    scene.begin(nearDue().then(() => clients.admin.routes.move(ORDERS, [group], random.below(2))));
  if (ending === 'fire') return;
  await nearDue();
  if (ending === 'replace') await change(scene, { group, name }, anyWay(scene), delay(), first);
  else if ((await change(scene, { group, name }, way, null, first)).outcome === 'applied')
    scene.count(timers.isStored(group, value) ? 'timeoutFirst' : 'cancelFirst');
}

/** Sets a timer, or cancels it if `after` is null. */
async function change(
  scene: Scene,
  { group, name }: { readonly group: string; readonly name: string },
  way: Way,
  after: number | null,
  earlier?: TimerCall,
): Promise<TimerCall> {
  const { producer, process } = scene.clients;
  const value = `${TIMEOUT} ${scene.timers.calls.length} ${scene.random.pick(['sound', 'busy'])}`;
  const carrier = way === 'alone' ? undefined : scene.nextValue('sound');
  const timer = after === null ? null : { value, due: Math.floor(scene.now) + after };
  const call: TimerCall = { group, carrier, timer, outcome: 'unknown' };
  scene.timers.calls.push(call);
  if (earlier !== undefined) earlier.next = call;
  const at = process.clock.wallTime() + (after ?? 0);
  const set = after === null ? null : { value, ...scene.random.pick([{ after }, { at }]) };
  scene.world.note(`${name} of ${group} becomes ${JSON.stringify(set)} (${way})`);
  producer.resumeGroup(ORDERS, group);
  try {
    if (carrier !== undefined) {
      const options = way === 'conflict' ? { expectedSequence: 1_000_000 } : {};
      await producer.send(ORDERS, { group, value: carrier, timers: { [name]: set } }, options);
    } else if (set === null) await producer.cancelTimer(ORDERS, { group, name });
    else await producer.schedule(ORDERS, { group, name, ...set });
    call.outcome = 'applied';
  } catch (error) {
    call.outcome = unlessRefused(error) ?? (error as SeriatimError).outcome;
  }
  scene.world.note(`the change of ${name} is ${call.outcome}`);
  if (call.outcome === 'not-applied' && scene.timers.isStored(group, value))
    scene.world.faults.push(`timer not set: "${value}" has fired, but its call was refused`);
  return call;
}

const anyWay = ({ random }: Scene): Way => random.pick(['send', 'send', 'alone', 'alone', 'conflict']);
