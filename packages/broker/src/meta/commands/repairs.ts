/** Commands on repairs. */

import { ALL_CAUSES } from '../../contracts/repair.ts';
import type { Actor } from '../../contracts/subscription.ts';
import { forgetsReasons, keepsEndedPlan } from '../earlier/replay.ts';
import type { MetaTables } from '../meta-tables.ts';
import { DONE, type Done, type Refused, refused } from '../model.ts';
import {
  isOnlyFor,
  isOpen,
  type Repair,
  type RepairOrder,
  type RepairProgress,
  whyOf,
  withoutFailuresOf,
} from '../repair.ts';

const OPEN_REPAIRS_MAX = 16;
/** So one topic can't take all places. */
const TOPIC_REPAIRS_MAX = 8;
const ENDED_REPAIRS_MAX = 32;

export function startRepair(
  tables: MetaTables,
  order: RepairOrder,
): { readonly type: 'repair'; readonly id: number } | Refused {
  const all = [...tables.repairs.values()];
  const same = all.find(({ token }) => token === order.token);
  if (same !== undefined) return { type: 'repair', id: same.id };
  const open = all.filter(({ progress }) => isOpen(progress));
  const rival = open.find(
    ({ subscriptionId, cause, retrying }) =>
      subscriptionId === order.subscriptionId &&
      retrying === order.retrying &&
      (cause === order.cause || [cause, order.cause].includes(ALL_CAUSES)),
  );
  if (rival !== undefined) {
    return refused('REPAIR_CONFLICT', `repair ${rival.id} works on these groups; wait for it, or cancel it`);
  }
  const ofTopic = open.filter(({ topic }) => topic === order.topic);
  if (open.length >= OPEN_REPAIRS_MAX || ofTopic.length >= TOPIC_REPAIRS_MAX) {
    return refused(
      'REPAIR_CONFLICT',
      `too many repairs are open: the limits are ${TOPIC_REPAIRS_MAX} in a topic and ${OPEN_REPAIRS_MAX} in all`,
    );
  }
  const id = tables.take('repair');
  const progress = { state: 'running', note: '', succeeded: 0, failed: 0, points: 0, pending: [] } as const;
  const repair = { ...order, id, version: 0, progress };
  tables.repairs.set(id, repair);
  note(tables, repair, 'started', { ...order, time: order.startedMs });
  return { type: 'repair', id };
}

/** Stores what the meta leader has found, unless the repair has changed since it looked. */
export function advanceRepair(
  tables: MetaTables,
  { id, version, progress }: Pick<Repair, 'id' | 'version' | 'progress'>,
): Done {
  const repair = tables.repairs.get(id);
  if (repair?.version === version) change(tables, repair, progress);
  return DONE;
}

/** Pauses, continues or cancels a repair. */
export function controlRepair(
  tables: MetaTables,
  command: Actor & Pick<Repair, 'id' | 'topic'> & Pick<RepairProgress, 'state'> & { readonly time: number },
): Done | Refused {
  const { id, topic, state } = command;
  const repair = tables.repairs.get(id);
  if (repair?.topic !== topic) return refused('UNKNOWN_REPAIR', `topic "${topic}" has no repair ${id}`);
  if (repair.progress.state === state) return DONE;
  if (!isOpen(repair.progress)) return refused('REPAIR_CONFLICT', `repair ${id} has ended; start a new one`);
  change(tables, repair, { ...repair.progress, state, note: '' });
  note(tables, repair, state === 'running' ? 'continued' : state, command);
  return DONE;
}

/** Removes the failures of a deleted group from the repairs of its topic. */
export function forgetFailures(
  { featureLevel, repairs, subscriptions }: MetaTables,
  { topic, group }: { readonly topic: string; readonly group: string },
): Done {
  for (const repair of repairs.values()) {
    const changed = repair.topic === topic ? withoutFailuresOf(repair, group) : null;
    if (changed !== null) repairs.set(repair.id, changed);
    if (!forgetsReasons({ featureLevel }) || repair.topic !== topic || !isOnlyFor(repair, group)) continue;
    repairs.set(repair.id, { ...(changed ?? repair), why: '' });
    subscriptions.cutReasons(repair.subscriptionId, whyOf(repair.id, ''));
  }
  return DONE;
}

function change({ featureLevel, repairs }: MetaTables, repair: Repair, progress: RepairProgress): void {
  const changed = { ...repair, version: repair.version + 1, progress };
  const plan = keepsEndedPlan({ featureLevel }) ? repair.plan.slice(0, 1) : [];
  // The map keeps the repairs in the order of their last changes.
  repairs.delete(repair.id);
  repairs.set(repair.id, isOpen(progress) ? changed : { ...changed, plan, replacement: '' });
  const ended = [...repairs.values()].filter((one) => !isOpen(one.progress));
  for (const { id } of ended.slice(0, -ENDED_REPAIRS_MAX)) repairs.delete(id);
}

function note(
  { subscriptions }: MetaTables,
  { id, subscriptionId }: Repair,
  what: string,
  { who, why, time }: Actor & { readonly time: number },
): void {
  if (subscriptions.get(subscriptionId) === undefined) return;
  const action = { time, action: `repair-${what}`, group: '', sequence: 0, who, why: whyOf(id, why) };
  subscriptions.addAction(subscriptionId, action);
}
