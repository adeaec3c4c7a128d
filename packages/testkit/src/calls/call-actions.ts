/** What callers and operators do with ids. Each action goes on beside the later actions. */
import { retain } from '../operations/actions.ts';
import { CALLS, isRemoved } from '../operations/ledger.ts';
import type { CallOutcome } from './call-history.ts';
import { type CallScene, SHORT_WINDOW_MILLISECONDS } from './call-scene.ts';
import { type Order, partOf, TELLER } from './callers.ts';
import { encodeErrand } from './teller.ts';

/** How long an action waits for a sleep, or for retention. Faults can hold both up. */
const WAIT_MILLISECONDS = 3_500;
/** A node may keep an id this much longer than its window. */
const LINGER_MILLISECONDS = 4_000;

type CallAction = (calls: CallScene, group: string) => Promise<unknown>;

export const CALL_ACTIONS: Readonly<Record<string, CallAction>> = {
  call: (calls, group) => calls.begin(calls.order(group)),
  sendRun: (calls, group) => calls.begin(calls.order(group, undefined, 3)),
  repeat: async (calls) => calls.orders.length > 0 && calls.repeat(calls.scene.random.pick(calls.orders)),
  repeatAtOnce: (calls, group) => {
    const order = calls.order(group);
    const repeat = (): Promise<unknown> => calls.repeat(order, 'repeatsAtOnce');
    return Promise.all([calls.begin(order), repeat(), repeat()]);
  },
  repeatAmidSends,
  crashCaller,
  reuseId: async (calls, group) => {
    const order = await stored(calls, group);
    await calls.callers.attempt(withOtherValue(order), calls.scene.random.pick(['call', 'raw', 'send']));
  },
  repeatMoved: async (calls, group) => {
    const order = calls.order(group);
    // The step of a send can still be outstanding when the group moves.
    await calls.begin(order);
    await move(calls, order);
    if (calls.scene.random.chance(0.5)) await calls.begin(calls.order(group));
    await calls.repeat(order, 'repeatsAfterMove');
  },
  repeatAsleep: async (calls) => {
    const order = await stored(calls, calls.newName('sleeper'));
    if (calls.scene.random.chance(0.3)) await move(calls, order);
    const isAsleep = await waitFor(calls, () => calls.isAsleep(order.group));
    await calls.repeat(order, isAsleep ? 'repeatsAfterSleep' : undefined);
  },
  repeatRemoved,
  repeatRewound: (calls, group) =>
    repeatReplayed(calls, group, 'repeatsAfterRewind', (order, state) => {
      const sequence = calls.copies(order).at(-1)?.sequence ?? 1;
      const { groups } = calls.scene.clients.admin;
      return calls.intervene('replay', group, groups.rewind(CALLS, TELLER, group, sequence, { state }));
    }),
  repeatReset: (calls, group) =>
    repeatReplayed(calls, group, 'repeatsAfterReset', (_, state) => {
      const { subscriptions } = calls.scene.clients.admin;
      return calls.intervene('replay', null, subscriptions.reset(CALLS, TELLER, 'earliest', { state }));
    }),
  repeatParked,
  repeatDeleted,
  repeatLate: async (calls, group) => {
    const order = await stored(calls, group);
    await calls.scene.sleep(SHORT_WINDOW_MILLISECONDS - 1_500);
    await calls.repeat(order);
    await calls.scene.sleep(1_500 + LINGER_MILLISECONDS);
    const before = calls.copies(order).length;
    await calls.repeat(order);
    calls.scene.count('idsFreedByWindow', Number(before > 0 && calls.copies(order).length > before));
  },
  shareRun,
};

/** Makes a call, and waits for its reply. */
async function stored(calls: CallScene, group: string): Promise<Order> {
  const { random } = calls.scene;
  const order = calls.order(group, random.pick(['keep', 'clear']));
  await calls.begin(order, random.pick(['call', 'raw']));
  return order;
}

function move(calls: CallScene, order: Order): Promise<unknown> {
  const { clients, ledger } = calls.scene;
  const to = ledger.of(order.group, CALLS).at(-1)?.partition === 0 ? 1 : 0;
  return clients.admin.routes.move(CALLS, [order.group], to);
}

async function waitFor({ scene }: CallScene, isReached: () => boolean): Promise<boolean> {
  const end = scene.now + WAIT_MILLISECONDS;
  while (scene.now < end && !isReached()) await scene.sleep(100);
  return isReached();
}

/** One producer has a repeat in flight between new messages of its group. */
async function repeatAmidSends(calls: CallScene, group: string): Promise<void> {
  const { callers, scene } = calls;
  const order = await stored(calls, group);
  const caller = callers.any();
  const outcomes = await Promise.all([
    callers.attempt(calls.order(group), 'plain', caller),
    // Equal ids share no run, so the first repeat is a run of its own.
    callers.attempt(order, 'send', caller),
    callers.attempt(order, 'send', caller),
    callers.attempt(calls.order(group, undefined, 2), 'plain', caller),
    calls.begin(calls.order(group), 'send', caller),
  ]);
  scene.count('repeatsAmidSends', Number(outcomes.every(({ receipt }) => receipt !== undefined)));
}

const withOtherValue = (order: Order): Order => ({
  ...order,
  values: [encodeErrand({ id: partOf(order.id, 0), kind: 'other' })],
});

/** One producer makes many sends to a group at once, so they share a run. The group may move. */
async function shareRun(calls: CallScene, group: string): Promise<void> {
  const { callers, scene } = calls;
  const { random } = scene;
  const first = await stored(calls, group);
  const orders = [first];
  for (let round = 0; round < 2; round++) {
    const caller = callers.any();
    const independent = random.chance(0.5);
    const send = (): Promise<CallOutcome> => {
      const order = { ...calls.order(group, undefined, random.pick([1, 1, 2])), independent };
      if (random.chance(0.2)) return callers.attempt(order, 'plain', caller);
      if (random.chance(0.3)) return callers.attempt({ ...random.pick(orders), independent }, 'send', caller);
      if (random.chance(0.15))
        return callers.attempt({ ...withOtherValue(first), independent }, 'send', caller);
      orders.push(order);
      return calls.begin(order, order.values.length > 1 ? 'send' : random.pick(['call', 'send']), caller);
    };
    const sends = Promise.all(Array.from({ length: 6 }, send));
    const [outcomes] = await Promise.all([sends, random.chance(0.3) && move(calls, first)]);
    const sequences = outcomes.flatMap(({ duplicate, receipt }) =>
      duplicate === false && receipt ? receipt.sequence : [],
    );
    if (!independent && sequences.some((sequence, at) => sequence <= (sequences[at - 1] ?? 0)))
      scene.world.faults.push(`order: sends to ${group} got the sequences ${sequences}`);
    if (independent && outcomes.some(({ code }) => code === 'EARLIER_FAILED'))
      scene.world.faults.push(`halted: an independent send to ${group} gets EARLIER_FAILED`);
    if (sequences.length < 2) continue;
    scene.count('repeatsInSharedRuns', outcomes.filter(({ duplicate }) => duplicate).length);
    scene.count('reusesInSharedRuns', outcomes.filter(({ code }) => code === 'ID_REUSED').length);
  }
}

async function crashCaller(calls: CallScene, group: string): Promise<void> {
  const { callers, scene } = calls;
  const [order, caller] = [calls.order(group), callers.any()];
  const first = calls.begin(order, scene.random.pick(['call', 'send']), caller);
  await scene.sleep(scene.random.exponential(12));
  callers.crash(caller);
  const hasHeard = Object.keys(await first).length > 0;
  await calls.repeat(order, hasHeard || calls.copies(order).length === 0 ? undefined : 'repeatsAfterCrash');
}

/** Repeats a call during the deletion of its group, and after it. The group may move and sleep. */
async function repeatDeleted(calls: CallScene, shared: string): Promise<void> {
  const { clients, random } = calls.scene;
  const group = random.pick([shared, calls.newName('deleted')]);
  const order = await stored(calls, group);
  const deleteGroup = (): Promise<void> =>
    calls.intervene('deletion', group, clients.admin.groups.delete(CALLS, group));
  const moveAndSleep = async (): Promise<void> => {
    if (random.chance(0.3)) await move(calls, order);
    if (random.chance(0.3)) await waitFor(calls, () => calls.isAsleep(group));
  };
  await moveAndSleep();
  await Promise.all([
    random.chance(0.3) && calls.begin(calls.order(group)),
    random.chance(0.3) && calls.repeat(order),
    deleteGroup(),
  ]);
  if (random.chance(0.3)) await stored(calls, group);
  if (random.chance(0.2)) await deleteGroup();
  await moveAndSleep();
  await calls.repeat(order, 'repeatsAfterDeletion');
  if (random.chance(0.3)) await calls.callers.attempt(withOtherValue(order), 'send');
}

/** Retention removes the message, and wants the segment that has its reply. */
async function repeatRemoved(calls: CallScene): Promise<void> {
  const { scene } = calls;
  await retain(scene, CALLS, 500);
  const order = await stored(calls, calls.newName('removed'));
  const filler = calls.order(calls.newName('filler'), 'silent', 3);
  await calls.callers.attempt(filler, 'plain');
  await scene.clients.admin.routes.move(CALLS, [filler.group], calls.copies(order)[0]?.partition ?? 0);
  await calls.callers.attempt(calls.order(filler.group, 'silent', 3), 'plain');
  await waitFor(calls, () => calls.copies(order).every(isRemoved));
  await scene.sleep(scene.random.pick([0, 1_200]));
  await calls.repeat(order);
}

/** Repeats a call at once after a replay has begun, and again when its step has run twice. */
async function repeatReplayed(
  calls: CallScene,
  group: string,
  meeting: string,
  replay: (order: Order, state: 'keep' | 'clear') => Promise<void>,
): Promise<void> {
  const order = await stored(calls, group);
  await replay(order, calls.scene.random.pick(['keep', 'clear']));
  await calls.repeat(order);
  const [copy] = calls.copies(order);
  const steps = (): number =>
    calls.teller.effects().filter((one) => one.partition === copy?.partition && one.offset === copy.offset)
      .length;
  const isReplayed = await waitFor(calls, () => steps() > 1);
  await calls.repeat(order, isReplayed ? meeting : undefined, calls.scene.random.pick(['call', 'raw']));
}

/** The group is parked for longer than the short window. Some groups move meanwhile. */
async function repeatParked(calls: CallScene): Promise<void> {
  const { scene, teller, callers } = calls;
  const { clients, random, world } = scene;
  const order = calls.order(calls.newName('parked'), 'clear');
  teller.poisoned.add(order.group);
  const { code } = await calls.begin(order, random.pick(['call', 'raw']));
  if (code !== 'GROUP_BLOCKED' && !scene.hasHadFault && !callers.hasCuts && !isReset(calls))
    world.faults.push(`blocked: a call to the parked group ${order.group} gets ${code}`);
  if (random.chance(0.4)) await move(calls, order);
  await scene.sleep(SHORT_WINDOW_MILLISECONDS + LINGER_MILLISECONDS);
  const isLate = calls.windowMilliseconds === SHORT_WINDOW_MILLISECONDS;
  await calls.repeat(order, isLate ? 'repeatsParkedBeyondWindow' : undefined);
  teller.poisoned.delete(order.group);
  const type = random.pick(['retry', 'retry', 'skip'] as const);
  const resolution = clients.admin.groups.resolve(CALLS, TELLER, order.group, { type });
  await (type === 'skip' ? calls.intervene(type, order.group, resolution) : resolution);
  await calls.repeat(order);
}

/** A reset frees parked groups, so a caller may never meet one. */
const isReset = ({ scene }: CallScene): boolean => 'repeatReset' in scene.counts;
