/**
 * What commands did at the feature levels of earlier releases. No node runs at those levels, so
 * these checks look dead. But a new or lagging replica applies the whole log, and without them it
 * would compute another state than its peers. Never change one.
 */
import type { MetaTables } from '../meta-tables.ts';

type HasEffect = (state: { readonly featureLevel: number }) => boolean;

const since =
  (level: number): HasEffect =>
  ({ featureLevel }) =>
    featureLevel >= level;

/** The state has a membership, so nodes can join and leave. */
export const hasMembership: HasEffect = since(7);
/** A deleted topic or subscription keeps its unsent emits. */
export const keepsEmits: HasEffect = since(9);
/** A reset that clears the states also clears the handlers' timers. */
export const resetClearsTimers: HasEffect = since(9);
/** An ended repair keeps the first part of its plan. */
export const keepsEndedPlan: HasEffect = since(9);
/** The topic of a new SQS queue gets an id that differs between clusters. */
export const hashesQueueIds: HasEffect = since(9);
/** The state notes where each term of the log begins. */
export const notesTerms: HasEffect = since(9);
/** A deletion also empties the reasons of the repairs that were only for its group. */
export const forgetsReasons: HasEffect = since(10);
/** A new named producer is fenced in all its groups. */
export const fencesNamedAlways: HasEffect = since(10);

/** Before it kept emits, the state had no note of a deleted subscription's topic or its steps. */
export function noteOldOutboxes(tables: MetaTables): void {
  const created = tables.next.subscription - 1;
  if (created === [...tables.subscriptions.all()].length) return;
  for (const topic of [...tables.topics.values()]) tables.putTopic({ ...topic, mayHaveOldOutbox: true });
}

/**
 * The version of an image that the release of this state can read, if that is not the newest one.
 * A node that waits at the gate writes such images, so that it can go back.
 */
export function earlierImageVersion({ featureLevel, membership }: MetaTables): number | undefined {
  if (membership === null) return 3;
  return featureLevel < 8 ? 4 : undefined;
}
