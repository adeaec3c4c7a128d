/** A repair in the meta state, and the rules by which it goes on. */
import type { RepairInfo } from '@seriatim/protocol';
import { ALL_CAUSES, type GroupResult, type PlannedGroup } from '../contracts/repair.ts';
import type { SubscriptionId } from '../contracts/subscription.ts';

/** Each failure adds these points, and each success takes one away. So recent results count. */
const FAILURE_POINTS = 10;
/** A repair stops at this many points. */
const POINTS_MAX = 50;
/** The repair waits when consumers are this many seconds behind. */
const PENDING_SECONDS = 2;
/** Replaces the cause of a repair whose example was deleted. */
const DELETED_TEXT = '(deleted with its group)';

/** What an operator has asked for. */
export interface RepairOrder extends Omit<RepairInfo, 'id' | 'retrying' | keyof RepairProgress> {
  /** Absent in a repair of parked groups. */
  readonly retrying?: boolean;
  /** Random word of the request: the same request sent again finds its repair. */
  readonly token: string;
  readonly subscriptionId: SubscriptionId;
  readonly generation: number;
  /** A message without a group, in Base64. It is dropped at the end. */
  readonly replacement: string;
  /** At the end only its first group stays, whose deletion removes the cause's text. */
  readonly plan: readonly PlannedGroup[];
}

/** How far a repair is. The groups of its plan get their turns in order. */
export interface RepairProgress extends Pick<RepairInfo, 'note' | 'succeeded' | 'failed'> {
  readonly state: 'running' | 'paused' | 'done' | 'stopped' | 'cancelled';
  /** See {@link FAILURE_POINTS}. */
  readonly points: number;
  /** Places in the plan of the groups whose turn has come, and that have no result yet. */
  readonly pending: readonly number[];
}

export interface Repair extends RepairOrder {
  readonly id: number;
  /** Rises with each change. So a late command of a former leader changes nothing. */
  readonly version: number;
  readonly progress: RepairProgress;
}

export const isOpen = ({ state }: RepairProgress): boolean => state === 'running' || state === 'paused';

/** Counts the results of pending groups. Then up to `allowance` more groups get their turn. */
export function advance(
  repair: Repair,
  results: ReadonlyMap<number, GroupResult>,
  allowance: number,
): RepairProgress {
  const { plan, trial, groupsPerSecond, progress } = repair;
  const { state } = progress;
  let { succeeded, failed, points } = progress;
  let [failure, note] = ['', ''];
  const pending = progress.pending.filter((place) => {
    const { type = 'pending', reason = '' } = results.get(place) ?? {};
    const group = labelOf(plan[place]?.group ?? '');
    const hasFailed = type === 'failed' || (type === 'failing' && place < trial);
    if (type === 'succeeded') succeeded++;
    else if (hasFailed) {
      failed++;
      failure = `${group} failed again: ${reason}`;
    } else if (reason !== '') note ||= `Waiting for ${group}: ${reason}`;
    return type !== 'succeeded' && !hasFailed;
  });
  points = Math.max(
    0,
    points + (failed - progress.failed) * FAILURE_POINTS - (succeeded - progress.succeeded),
  );
  const counts = { succeeded, failed, points, pending };
  const next = succeeded + failed + pending.length;
  if (failed > 0 && succeeded < trial)
    return { ...counts, state: 'stopped', note: `In the trial, ${failure}` };
  if (succeeded + failed === plan.length) return { ...counts, state: 'done', note: '' };
  if (points >= POINTS_MAX) {
    return {
      ...counts,
      state: 'stopped',
      note: `Too many groups ${repair.retrying ? 'failed' : 'were parked'} again. For example, ${failure}`,
    };
  }
  const turnsMax = succeeded < trial ? trial - next : groupsPerSecond * PENDING_SECONDS - pending.length;
  const turns = state === 'running' ? Math.min(allowance, turnsMax, plan.length - next) : 0;
  for (let turn = 0; turn < turns; turn++) pending.push(next + turn);
  return { ...counts, state, note };
}

/** How a note names a group. The group's reason follows after the next colon. */
const labelOf = (group: string): string => `group ${JSON.stringify(group)}`;

/**
 * The repair without what it quotes of a group's failures. Null: it has nothing of the group, and
 * will get nothing. All groups of a plan share its cause, so the first one stands for them.
 */
export function withoutFailuresOf(repair: Repair, group: string): Repair | null {
  const { cause, plan, progress } = repair;
  const label = labelOf(group);
  const at = progress.note.indexOf('group "');
  const isNamed = at >= 0 && progress.note.startsWith(label, at);
  const colon = isNamed ? progress.note.indexOf(':', at + label.length) : -1;
  const note = colon < 0 ? progress.note : `${progress.note.slice(0, colon)}. The group was deleted.`;
  const text = cause !== ALL_CAUSES && (isNamed || plan[0]?.group === group) ? DELETED_TEXT : repair.text;
  const mayQuote = isOpen(progress) && plan.some((one) => one.group === group);
  if (note === progress.note && text === repair.text && !mayQuote) return null;
  // The new version refuses a note with a reason that the meta leader has read before.
  return { ...repair, text, version: repair.version + 1, progress: { ...progress, note } };
}

/** The reasons that operators give for such a repair are about this group. */
export const isOnlyFor = ({ groups, plan }: Repair, group: string): boolean =>
  groups === 1 && plan[0]?.group === group;

/** The reason that is stored with the actions of a repair. */
export const whyOf = (id: number, why: string): string =>
  why === '' ? `repair ${id}` : `repair ${id}: ${why}`;
