import type { AwakeCount } from '../../../contracts/awake-count.ts';
import type { GroupNumber } from '../../state/group-key.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { Walk } from '../term/walk.ts';
import { groupMemory } from './group-memory.ts';
import { protectedAge } from './idle-groups.ts';
import type { SleepReasonsOptions } from './sleep-reasons.ts';

/** The rows that the partitions of a topic look at together, and that each looks at at least. */
const TOPIC_SAMPLES = 4_096;
const SAMPLES_MIN = 64;
/** Steps of this part of all rows spread evenly, and fall into no rhythm of the groups. */
const GOLDEN_RATIO: number = (Math.sqrt(5) - 1) / 2;

type Shared = 'clock' | 'clockTrusted' | 'partitionCount' | 'routeEpochOf' | 'routes' | 'settings' | 'term';

export interface AwakeCountOptions extends SleepReasonsOptions, Pick<LeaderContext, Shared> {}

/** See PartitionAdministration.awakeGroups. A large partition counts a sample of its groups. */
export async function countAwake(options: AwakeCountOptions): Promise<AwakeCount> {
  const { partitionCount, routeEpochOf, routes, state } = options;
  const rows = state.records.end;
  const samples = Math.min(rows, Math.max(SAMPLES_MIN, Math.ceil(TOPIC_SAMPLES / partitionCount())));
  const isExact = samples === rows;
  const slices = new Walk(options);
  const counts = new Map<string, number>();
  let counted = 0;
  for (let at = 0; at < samples; at++) {
    if (slices.over) await slices.next();
    const group = state.names.groupIn(isExact ? at : Math.floor(((at * GOLDEN_RATIO) % 1) * rows));
    // Only groups with a route count for `groupsMax`.
    if (group < 0 || routeEpochOf(state.names.view(group)) !== state.records.routeEpoch(group)) continue;
    const reason = reasonOf(options, group);
    counts.set(reason, (counts.get(reason) ?? 0) + 1);
    counted++;
  }
  if ((isExact || counted === 0) && routes.count() > counted) {
    counts.set('no-record', routes.count() - counted);
    counted = routes.count();
  }
  const scale = isExact ? 1 : routes.count() / counted;
  const reasons = [...counts].map(([reason, count]) => ({ reason, groups: Math.round(count * scale) }));
  return { reasons, isExact };
}

function reasonOf(options: AwakeCountOptions, group: GroupNumber): string {
  const { clock, clockTrusted, settings, state } = options;
  const { keptBy } = groupMemory(options, group);
  // In a nearly full topic, groups with unread messages sleep too.
  if (keptBy !== '' && keptBy !== 'unread') return keptBy;
  if (!clockTrusted()) return 'clock';
  const age = protectedAge(settings());
  return age > 0 && clock.wallTime() - state.records.lastTimestamp(group) < age ? 'retries' : 'recent';
}
