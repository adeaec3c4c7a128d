/** A repair in the meta state, and the rules by which it goes on. */
import type { RepairInfo } from '@seriatim/protocol';
import type { GroupResult, PlannedGroup } from '../contracts/repair.ts';
import type { SubscriptionId } from '../contracts/subscription.ts';

/** Each failure adds these points, and each success takes one away. So recent results count. */
const FAILURE_POINTS = 10;
/** A repair stops at this many points. */
const POINTS_MAX = 50;
/** The repair waits when consumers are this many seconds behind. */
const PENDING_SECONDS = 2;

/** What an operator has asked for. */
export interface RepairOrder extends Omit<RepairInfo, 'id' | keyof RepairProgress> {
  /** Random word of the request: the same request sent again finds its repair. */
  readonly token: string;
  readonly subscriptionId: SubscriptionId;
  readonly generation: number;
  /** A message without a group, in Base64. It and the plan are dropped at the end. */
  readonly replacement: string;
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
    const group = `group ${JSON.stringify(plan[place]?.group)}`;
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
      note: `Too many groups were parked again. For example, ${failure}`,
    };
  }
  const turnsMax = succeeded < trial ? trial - next : groupsPerSecond * PENDING_SECONDS - pending.length;
  const turns = state === 'running' ? Math.min(allowance, turnsMax, plan.length - next) : 0;
  for (let turn = 0; turn < turns; turn++) pending.push(next + turn);
  return { ...counts, state, note };
}

/** The reason that is stored with the actions of a repair. */
export const whyOf = (id: number, why: string): string =>
  why === '' ? `repair ${id}` : `repair ${id}: ${why}`;
