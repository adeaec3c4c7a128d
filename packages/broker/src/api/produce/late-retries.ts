/**
 * Keeps a late retry from storing a run twice.
 *
 * A group that ends forgets its producers. It then refuses every run except one with sequence 1,
 * which looks like a first attempt. A group also forgets an id after the topic's window. So if the
 * group may have forgotten a run since its first attempt, the retry goes to the partition as a
 * *probe*: it expects a sequence that no group has. The partition gives the original receipt if it
 * has the run, and otherwise stores nothing.
 */
import type { Clock } from '@seriatim/multiraft';
import {
  groupLifeOf,
  idWindowOf,
  messageLifeOf,
  PROBE_SEQUENCE,
  type RefusalError,
  type WalkedOrderedProduce,
} from '@seriatim/protocol';
import type { MemorySettings, RunError, TopicView } from '../../contracts/cluster.ts';
import { hasAnyId } from '../../contracts/ids.ts';
import type { RequestRuns } from './request-runs.ts';

/** Time for a change of settings to reach the partitions' leaders. */
const CHANGE_MILLISECONDS = 10_000;

/** What the caller gets in place of the conflict, if a probe does not find its run. */
export type ProbeMiss = Pick<RunError, 'code' | 'message'>;

/** A run that the group would store again, if it had forgotten an earlier attempt. */
export interface Retry {
  readonly run: number;
  /** When its first attempt began, in this node's monotonic milliseconds. */
  readonly firstAttemptAt: number;
  readonly hasProducer: boolean;
  readonly hasId: boolean;
}

/** The retries of a request, and why this node may not know the topic's newest settings. */
export interface Retries {
  readonly list: readonly Retry[];
  readonly unconfirmed: RefusalError | null;
}

/** Finds the runs whose age matters. `arrivedAt` is in monotonic milliseconds. */
export function retriesOf(walked: WalkedOrderedProduce, arrivedAt: number): Retry[] {
  const { producerId, runAgesMs = [], runExpectedSequences, runIdBounds, runSequences } = walked;
  const hasProducer = producerId !== 0;
  return runAgesMs.flatMap((age, run) => {
    if (age === 0 || runExpectedSequences[run] === PROBE_SEQUENCE) return [];
    const hasId = runIdBounds?.[2 * run] !== runIdBounds?.[2 * run + 1];
    const ageMatters = hasProducer ? runSequences[run] === 1 : hasId;
    return ageMatters ? [{ run, firstAttemptAt: arrivedAt - age, hasProducer, hasId }] : [];
  });
}

/** The runs that must be probes now. */
export function probesOf(
  { list, unconfirmed }: Retries,
  runs: RequestRuns,
  topic: TopicView,
  clock: Clock,
): ReadonlyMap<number, ProbeMiss> {
  const probes = new Map<number, ProbeMiss>();
  for (const retry of list) {
    // One id keeps the group, and so its record of the producer.
    const hasId = retry.hasId || hasAnyId(runs.parts?.[retry.run]?.ids);
    const miss =
      unconfirmed === null
        ? refusalForAge({ ...retry, hasId }, runs.timers?.[retry.run]?.timersOnly === true, topic, clock)
        : ({ code: 'NOT_READY', message: unconfirmed.message } as const);
    if (miss !== null) probes.set(retry.run, miss);
  }
  return probes;
}

/** The runs, with the expected sequence of a probe for each of `probes`. */
export function withProbes(runs: RequestRuns, probes: ReadonlyMap<number, ProbeMiss>): RequestRuns {
  const expectedSequence = Array.from({ length: runs.count }, (_, run) =>
    probes.has(run) ? PROBE_SEQUENCE : (runs.expectedSequence[run] ?? 0),
  );
  return probes.size === 0 ? runs : { ...runs, expectedSequence };
}

/**
 * Null if the group can't have forgotten the run. A retry may use half of the group's memory. The
 * other half is a margin for its way to the partition, and for clocks that differ. The leader does
 * not check the age again: an append's deadline counts from its arrival there.
 */
function refusalForAge(retry: Retry, timersOnly: boolean, topic: TopicView, clock: Clock): ProbeMiss | null {
  const age = Math.round(clock.now() - retry.firstAttemptAt);
  const { formerMemory } = topic;
  const sinceChange = clock.wallTime() - (formerMemory?.untilMs ?? 0) - CHANGE_MILLISECONDS;
  const ageAtChange = age - Math.max(0, sinceChange);
  // Each life counts by itself. A longer setting does not bring back what the former one has ended.
  const lives = livesOf(retry, timersOnly).map((lifeOf) => {
    const former = lifeOf(formerMemory ?? topic);
    return ageAtChange < former / 2 ? lifeOf(topic) : Math.min(former, lifeOf(topic));
  });
  const memory = Math.max(...lives);
  return age >= memory / 2 ? tooLate(age, memory) : null;
}

/** Gives a time in milliseconds. */
type Life = (settings: MemorySettings) => number;

const idleLifeOf: Life = (settings) => groupLifeOf(settings, true);

/** A group certainly recognises a run that it has stored while one of these lasts. */
function livesOf({ hasProducer, hasId }: Retry, timersOnly: boolean): Life[] {
  const lives: Life[] = hasId ? [idWindowOf] : [];
  if (hasProducer) lives.push(idleLifeOf);
  if (hasProducer && !timersOnly) lives.push(messageLifeOf);
  return lives;
}

const tooLate = (age: number, memory: number): ProbeMiss => ({
  code: 'WRITER_UNKNOWN',
  message:
    `the first attempt of this run began ${age} ms ago, and its group may forget a run after ${memory} ms; ` +
    'the run may have been stored and forgotten since, so it is not stored now',
});
