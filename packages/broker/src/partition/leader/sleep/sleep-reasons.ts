/** Says at the leader whether a group may sleep now, apart from its age. */
import type { TopicSettings } from '@seriatim/protocol';
import type { GroupNumber } from '../../state/group-key.ts';
import type { KeepReason } from '../../state/group-parts.ts';
import { hasMoved } from '../../state/lasting-parts.ts';
import { PHASE_ARRIVED } from '../../state/timers/timer-table.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { type LeaderKeepReasonsOptions, leaderKeepReasons, readTest } from './leader-keep-reasons.ts';

/** A group stays awake if it would have to wake again within this time. */
export const SLEEP_MILLISECONDS_MIN = 60_000;

const NEAR_TIMER: KeepReason = {
  name: 'timers',
  sentence: 'A timer of the group is due within a minute, or waits for its handler.',
};
const CLEARED_TIMER: KeepReason = {
  name: 'timers-change',
  sentence: 'A reset has cleared a timer of the group, and its removal is not committed yet.',
};
const NO_ROOM_FOR_TIMERS: KeepReason = {
  name: 'timers',
  sentence: "The disk is too full for a copy of the group's timers.",
};
const MOVING: KeepReason = {
  name: 'moved',
  sentence: 'The group moves, or a subscription has not passed the messages that it got after its move.',
};
const ENDS_SOON: KeepReason = {
  name: 'moved',
  sentence: 'The group has moved, and can end soon, because retention removes its messages.',
};

export interface SleepReasonsOptions
  extends LeaderKeepReasonsOptions,
    Pick<LeaderContext, 'clock' | 'diskHasReserve' | 'routeEpochOf' | 'settings'> {
  /** See TimerClearings. */
  readonly clearings: { coversAnyOf(group: GroupNumber): boolean };
}

type ReasonOf = (group: GroupNumber) => KeepReason | null;

/** Returns a function that gives the first reason why a group in memory must not sleep, or null. */
export function sleepReasons(options: SleepReasonsOptions): ReasonOf {
  const whyKept = leaderKeepReasons(options, 'lastingSleep');
  const byTimers = timerReasons(options);
  const byMoves = moveReasons(options);
  return (group) => whyKept(group) ?? byTimers(group) ?? byMoves(group);
}

/** How long after its last message a stay of a moved group can end; infinity: never by age. */
export function reviewAge({ groupTtlMs, retentionMs }: TopicSettings): number {
  return retentionMs === 0 ? Number.POSITIVE_INFINITY : Math.max(retentionMs, groupTtlMs);
}

/** A stay with an older time stamp has had its chance to end. See RecordBounds.firstMoved. */
export function reviewedBefore({ clock, settings }: Pick<SleepReasonsOptions, 'clock' | 'settings'>): number {
  const chance = 2 * settings().cleanupIntervalMs + SLEEP_MILLISECONDS_MIN;
  return Math.max(0, Math.floor(clock.wallTime() - reviewAge(settings()) - chance));
}

function timerReasons(options: SleepReasonsOptions): ReasonOf {
  const { clearings, clock, diskHasReserve, routeEpochOf, state } = options;
  const { names, records, timers } = state;
  const near = clock.wallTime() + SLEEP_MILLISECONDS_MIN;
  const isRead = readTest(state);
  return (group) => {
    if (!timers.has(group)) return null;
    if (clearings.coversAnyOf(group)) return CLEARED_TIMER;
    if (timers.dueOf(group) < near) return NEAR_TIMER;
    // The scan wakes an unread group. Other fired timers must stay in reach of their cleaner.
    if (timers.withFired.has(group) && isRead(group)) return NEAR_TIMER;
    // Timers fire after a wake, so their move must be over. See mayChangeTimers.
    const hasArrived = timers.phaseOf(group) === PHASE_ARRIVED && records.lastOffset(group) < 0;
    if (hasArrived && routeEpochOf(names.view(group)) !== records.routeEpoch(group)) return MOVING;
    return diskHasReserve() ? null : NO_ROOM_FOR_TIMERS;
  };
}

function moveReasons(options: SleepReasonsOptions): ReasonOf {
  const { clock, routeEpochOf, settings, state } = options;
  const { former, names, records, steps, timers } = state;
  const isRead = readTest(state);
  const reviewed = reviewedBefore(options);
  const endsSoonBefore = clock.wallTime() + SLEEP_MILLISECONDS_MIN - reviewAge(settings());
  return (group) => {
    if (!hasMoved(state, group)) return null;
    const isFormer = former.has(group);
    const route = routeEpochOf(names.view(group));
    const own = records.routeEpoch(group);
    if (route !== 0 && (isFormer ? route <= own : route !== own)) return MOVING;
    // A leader of 0.2.0 keeps these messages for a parked earlier stay, but looks only in memory.
    if (!isFormer && !isRead(group)) return MOVING;
    const mayEnd = isFormer || !(timers.has(group) || steps.hasValue(group));
    const stamp = records.lastTimestamp(group);
    return mayEnd && stamp >= reviewed && stamp < endsSoonBefore ? ENDS_SOON : null;
  };
}
