/** How groups without a route are found. See docs/internals/sleeping-groups.md. */
import type { TopicId } from './cluster.ts';
import type { GroupStatus } from './partition.ts';

/** A group that a partition has, in memory or asleep. */
export interface FoundGroup extends GroupStatus {
  /** Its position among the names that were asked for. */
  readonly at: number;
  /** The index of the sleep command with its record; 0: it is in memory. */
  readonly index: number;
}

/** What a replica has found, and how much of the log it had applied then. */
export interface FoundGroups {
  readonly applied: number;
  readonly groups: readonly FoundGroup[];
}

/** Some of a partition's groups, in memory or asleep. */
export interface GroupPage {
  readonly groups: readonly (GroupStatus & { readonly group: string })[];
  /** Where the next page begins; 0: this is the last one. */
  readonly next: number;
}

/** A group that was found, and its partition. */
export interface PlacedGroup extends FoundGroup {
  readonly partition: number;
}

/**
 * Finds those of these groups that exist although they have no route. Rejects with NOT_READY if no
 * replica of some partition has answered by `deadline`.
 */
export type FindSleeping = (
  topic: TopicId,
  names: readonly Uint8Array[],
  deadline: number,
) => Promise<readonly PlacedGroup[]>;
