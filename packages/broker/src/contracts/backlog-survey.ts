/** What a leader finds out about a backlog only by visiting its groups. */
import type { Clock } from '@seriatim/multiraft';
import { pause } from '../runtime/deadline.ts';
import type { TimeSlices } from '../runtime/time-slices.ts';

/** A slow disk must not make a node miss a scrape or an overview. */
const WAIT_MILLISECONDS_MAX = 500;

/**
 * Why a group has unsettled messages. The first state that applies counts. A `blocked` group waits
 * for a send, for a dead letter, or for its messages in an earlier partition.
 */
export const BACKLOG_STATES = [
  'parked',
  'paused',
  'blocked',
  'retrying',
  'postponed',
  'running',
  'ready',
] as const;
export type BacklogState = (typeof BACKLOG_STATES)[number];

/** The age of the oldest message in milliseconds, for each state that a group has. */
export type OldestMessages = Partial<Record<BacklogState, number>>;

/** The work of a survey has limits, so each figure is a lower bound. */
export interface BacklogSurvey {
  /** Groups that the next consumer could get. This includes those whose delay is over. */
  readonly ready: number;
  /** See StuckGroups. */
  readonly stuck: number;
  readonly oldest: OldestMessages;
}

/** Renews the surveys of all partitions. Those that take long end in the background. */
export async function renewSurveys(
  clock: Clock,
  slices: TimeSlices,
  partitions: Iterable<{ readonly dispatch: { survey(): Promise<void> | null } }>,
): Promise<void> {
  const running: Promise<void>[] = [];
  for (const { dispatch } of [...partitions]) {
    if (slices.over) await slices.next();
    const survey = dispatch.survey();
    if (survey !== null) running.push(survey);
  }
  if (running.length === 0) return;
  await pause(clock, WAIT_MILLISECONDS_MAX, (resolve) => void Promise.all(running).then(resolve));
}
