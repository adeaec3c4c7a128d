/** Turns the changes that a run asks for into those that the log stores. */
import type { RunTimers } from '../../../contracts/cluster.ts';
import { ALL_NAMES, ownerOf, PRODUCER, type Timer, type WantedChange } from '../../../contracts/timers.ts';
import {
  isPending,
  isSameTimer,
  NO_MESSAGE,
  producerOrigin,
  timerId,
} from '../../state/timers/timer-list.ts';

/** What the leader has decided for a run. */
export interface RunPlace {
  /** Of its first message, or of the group's next one. */
  readonly sequence: number;
  readonly offset: number;
  /** The entry's time stamp. */
  readonly timestamp: number;
}

interface Run extends RunPlace {
  /** The time from which `after` counts. */
  readonly start: number;
  readonly wasDeleted: (subscription: number) => boolean;
}

/**
 * A stored change has one owner. So where a change also reaches the timers of others, the result
 * has a removal for each of these. `before` are the group's timers.
 */
export function storedChanges(before: readonly Timer[], wanted: RunTimers, run: Run): Timer[] {
  if (wanted.byLeader && !wanted.timersOnly) {
    const timerOf = (change: WantedChange): Timer =>
      before.find((timer) => isSameTimer(timer, change)) ?? removal(change);
    return wanted.changes.map((change, at) => firing(timerOf(change), run, at));
  }
  const [only] = wanted.changes;
  // Most changes meet no timer but the one that they replace.
  if (wanted.changes.length === 1 && only !== undefined && only.name !== ALL_NAMES) {
    if (before.every((timer) => isSameTimer(timer, only))) return [ownChange(only, run)];
  }
  const timers = new Map(before.map((timer) => [timerId(timer), timer]));
  const owners = new Set(before.map(ownerOf));
  const changes: Timer[] = [];
  const store = (change: Timer): void => {
    changes.push(change);
    if (change.due > 0) timers.set(timerId(change), change);
    else timers.delete(timerId(change));
  };
  for (const change of wanted.changes) {
    if (change.name === ALL_NAMES) {
      for (const timer of timers.values()) if (ownerOf(timer) === ownerOf(change)) store(removal(timer));
      continue;
    }
    for (const subscription of owners) {
      const other = timers.get(
        timerId({ name: change.name, origin: { ...producerOrigin(0), subscription } }),
      );
      if (other !== undefined && reaches(change, other, wanted, run)) store(removal(other));
    }
    store(ownChange(change, run));
  }
  return changes;
}

/**
 * For a run in which a producer cancels timers without a message: whether each change cancels a
 * pending timer. Null for any other run. The producer needs to know, because such a cancel does not
 * reach a timer whose step has not run yet.
 */
export function cancelsIn(before: readonly Timer[], wanted: RunTimers): boolean[] | null {
  const { byLeader, changes, timersOnly } = wanted;
  if (byLeader || !timersOnly || !changes.some(({ cancel, origin }) => cancel && origin === undefined))
    return null;
  const pending = new Set(before.filter(isPending).map(({ name }) => name));
  return changes.map(({ cancel, name }) => {
    if (cancel) return pending.delete(name);
    pending.add(name);
    return false;
  });
}

/** True if a change removes the timer that another owner has under the same name. */
function reaches(change: WantedChange, other: Timer, { timersOnly }: RunTimers, run: Run): boolean {
  if (change.isOwnOnly || ownerOf(other) === ownerOf(change)) return false;
  // A subscription that is created again would otherwise share the limits with its old timers.
  if (ownerOf(other) !== PRODUCER && run.wasDeleted(ownerOf(other))) return true;
  if (change.origin !== undefined) {
    const isOpenToSteps =
      ownerOf(other) === PRODUCER || (other.origin?.isShared === true && isPending(other));
    // A step that runs late must leave the timer of a later message alone.
    return isOpenToSteps && setAt(other) <= change.origin.last;
  }
  // Such a timer comes before this run's messages, even if the leader has not fired it yet.
  const comesFirst = other.origin?.inOrder === true && other.due <= run.timestamp && !timersOnly;
  return isPending(other) && !comesFirst;
}

/** The earliest sequence at which a timer can have been set. */
const setAt = ({ origin }: Timer): number => (origin === undefined ? 0 : origin.first || origin.last);

function ownChange(change: WantedChange, run: Run): Timer {
  const { name, cancel, atMs, afterMs, message, place = 0 } = change;
  const due = cancel ? 0 : atMs || run.start + afterMs;
  const origin = change.origin ?? producerOrigin(run.sequence + place);
  return { name, due, message: message ?? NO_MESSAGE, origin };
}

/** A producer's timer ends when it fires. A removal for the sequence 0 belongs to no message. */
function firing(timer: Timer, { sequence, offset }: Run, at: number): Timer {
  const { name, due, origin } = timer;
  if (ownerOf(timer) === PRODUCER)
    return { name, due: 0, message: NO_MESSAGE, origin: origin && producerOrigin(0) };
  return { name, due, message: NO_MESSAGE, origin, fired: { sequence: sequence + at, offset: offset + at } };
}

function removal({ name, origin }: Pick<Timer, 'name' | 'origin'>): Timer {
  return {
    name,
    due: 0,
    message: NO_MESSAGE,
    origin: origin?.subscription === PRODUCER ? undefined : origin,
  };
}
