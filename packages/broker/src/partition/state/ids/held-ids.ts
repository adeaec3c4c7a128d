import type { IdHolder } from '../../../contracts/partition.ts';
import type { GroupNumber } from '../group-key.ts';
import type { PartitionContext } from '../partition-context.ts';
import type { SubscriptionProgress } from '../subscription-progress.ts';
import { firstOutstanding } from './first-outstanding.ts';

/** Ids that an estimate looks at. */
const SAMPLES = 128;

export type HeldIdsOptions = Pick<PartitionContext, 'config' | 'definitions' | 'state'>;

/** The ids that stay beyond their first window, because their steps have not run. */
export interface HeldIds {
  readonly count: number;
  /** The one that holds most comes first. */
  readonly holders: readonly IdHolder[];
  /** The groups that have prolonged ids in the sample, and no held one. */
  readonly releasedGroups: ReadonlySet<GroupNumber>;
}

/** Estimates the held ids from a sample, so its time does not depend on their number. */
export function heldIds(options: HeldIdsOptions): HeldIds {
  const { config, state } = options;
  const samples = state.ids.sampleProlonged(SAMPLES);
  if (samples.length === 0) return { count: 0, holders: [], releasedGroups: new Set() };
  const scaled = (count: number): number => Math.round((count * state.ids.prolongedSize) / samples.length);
  const byAny = new Set<{ readonly group: GroupNumber }>();
  const holders = withSteps(options).flatMap((progress): IdHolder[] => {
    const held = samples.filter(
      ({ group, offset }) => offset >= Math.max(state.lowWatermark, firstOutstanding(state, progress, group)),
    );
    if (held.length === 0) return [];
    for (const sample of held) byAny.add(sample);
    const count = scaled(held.length);
    const inOneGroup = Math.min(count, Math.max(...held.map(({ group }) => state.ids.prolongedOf(group))));
    const ratio = Math.max(count / config.idsMax, inOneGroup / config.groupIdsMax);
    return [{ subscription: progress.id, count, ratio }];
  });
  const releasedGroups = new Set(samples.map(({ group }) => group));
  for (const { group } of byAny) releasedGroups.delete(group);
  return { count: scaled(byAny.size), holders: holders.sort((a, b) => b.count - a.count), releasedGroups };
}

/** The subscriptions that have steps, or whose definition has not reached this node. */
export function withSteps({ definitions, state }: HeldIdsOptions): SubscriptionProgress[] {
  return [...state.subscriptions.all()].filter(({ id }) => {
    const definition = definitions.subscriptionById(id);
    return definition === undefined ? !definitions.wasDeleted(id) : definition.steps === true;
  });
}
