import type { NodeId } from '@seriatim/multiraft';
import { BACKLOG_STATES, type OldestMessages, renewSurveys } from '../../contracts/backlog-survey.ts';
import { addCause, largestCauses } from '../../contracts/causes.ts';
import type { PathReport } from '../../contracts/cluster.ts';
import type { CredentialReport } from '../../contracts/credentials.ts';
import type { MemoryReport } from '../../contracts/memory.ts';
import type { ClockHealth } from '../../contracts/node-time.ts';
import type { IdHolder } from '../../contracts/partition.ts';
import type {
  CauseFigures,
  KeptMessages,
  RepeatedDeaths,
  StuckGroups,
  SubscriptionFigures,
} from '../../contracts/repair.ts';
import type { SleepDamage } from '../../contracts/sleep-damage.ts';
import type { RecentStalls } from '../../contracts/stalls.ts';
import type { OutboxFigures } from '../../contracts/steps.ts';
import { partitionStatus } from '../../partition-calls/status.ts';
import { CALL_KINDS, type PeerCall } from '../../peer/call.ts';
import { empty, jsonAnswer } from '../../peer/codec.ts';
import { timeSlices } from '../../runtime/time-slices.ts';
import type { FrozenConsumer } from '../consume/frozen-consumers.ts';
import type { ApiContext } from '../context.ts';
import { replicaInfos } from './describe.ts';

/** Most causes of one subscription in a report. */
const CAUSES_MAX = 200;
/** How long a whole report waits for other partitions to count the messages of moved groups. */
const COUNT_MILLISECONDS = 250;

/** What only a node itself knows of its machine. */
export interface NodeHealth {
  readonly version: string;
  readonly httpAddress: string;
  readonly freeBytes: number;
  /** With less free space, the node refuses messages. */
  readonly freeBytesMin: number;
  readonly lastSyncMilliseconds: number;
  /** The cluster has other nodes, but the setting `peers` names none of them. */
  readonly hasStalePeers: boolean;
  readonly segmentsToRepair: number;
  /** Milliseconds since 1970; null without TLS. */
  readonly certificateExpiresAt: number | null;
  /** Absent without TLS. */
  readonly authorityExpiresAt?: number | undefined;
  readonly credentials?: CredentialReport | undefined;
  readonly clock?: ClockHealth;
  readonly isDiskStalled?: boolean;
  readonly memory?: MemoryReport | undefined;
  /** Leaves out peers whose state has just changed. */
  readonly paths?: readonly PathReport[];
  readonly stalls?: readonly RecentStalls[] | undefined;
}

/** A node's part of an overview: its health, and the partitions that it leads. */
export interface NodeReport extends NodeHealth {
  readonly node: NodeId;
  readonly partitions: readonly {
    readonly shard: number;
    readonly messages: number;
    readonly sleepingGroups: number;
    readonly outboxes: readonly OutboxFigures[];
    readonly idHolders: readonly IdHolder[];
    readonly timerOverdueMs: number;
    /** Nodes whose replica is not in sync. */
    readonly behind: readonly number[];
  }[];
  readonly subscriptions: readonly SubscriptionFigures[];
  /** Of the streams that this node serves. */
  readonly frozen?: readonly FrozenConsumer[];
  /** From followers too, because they serve look-ups. */
  readonly sleepDamage: readonly (SleepDamage & { readonly shard: number })[];
}

/** Asks a node for {@link reportOf}. */
export const REPORT: PeerCall<null, NodeReport> = {
  kind: CALL_KINDS.report,
  request: empty,
  answer: jsonAnswer(),
};

/** Needs no quorum. It wakes an idle partition only if a failing group has moved there. */
export async function reportOf(
  { clock, node, partitions, state }: ApiContext,
  health: NodeHealth,
): Promise<NodeReport> {
  const slices = timeSlices(clock);
  await renewSurveys(clock, slices, partitions.all());
  const countedBy = clock.now() + COUNT_MILLISECONDS;
  const led: NodeReport['partitions'][number][] = [];
  const figures: SubscriptionFigures[] = [];
  const sleepDamage: (SleepDamage & { shard: number })[] = [];
  for (const partition of partitions.all()) {
    if (slices.over) await slices.next();
    const shard = partition.shard.id;
    const owner = state.shardOwner(shard);
    const damage = partition.sleepDamage();
    if (damage !== null) sleepDamage.push({ ...damage, shard });
    if (!partition.dispatch.leads || owner === undefined) continue;
    let hasTermEnded = false;
    const stopWatching = partition.dispatch.onDispatchChange(() => {
      hasTermEnded = true;
    });
    const measured = await partition.dispatch.figures(countedBy).finally(stopWatching);
    // The missing figures of an ended term must not count as zero.
    if (hasTermEnded) continue;
    const replicas = replicaInfos(owner.partition, partitionStatus(partition), node);
    const behind = replicas.flatMap((replica) => (replica.reason === '' ? [] : replica.node));
    led.push({
      shard,
      messages: partition.highWatermark - partition.lowWatermark,
      sleepingGroups: partition.sleepingCount(),
      outboxes: partition.dispatch.outboxFigures(),
      idHolders: partition.idHolders(),
      timerOverdueMs: partition.timerFigures().overdueMilliseconds,
      behind,
    });
    figures.push(...measured);
  }
  return { ...health, node, partitions: led, subscriptions: [...sumFigures(figures).values()], sleepDamage };
}

/** How the counts of two parts give the count of both. */
type Plus = (a: number, b: number) => number;

/**
 * Adds up the figures of each subscription. If the parts may have a partition in common, pass
 * `Math.max`, which gives lower bounds.
 */
export function sumFigures(
  parts: readonly SubscriptionFigures[],
  plus: Plus = (a, b) => a + b,
): Map<number, SubscriptionFigures> {
  const sums = new Map<number, SubscriptionFigures>();
  for (const part of parts) {
    const sum = sums.get(part.id);
    sums.set(part.id, sum === undefined ? part : add(sum, part, plus));
  }
  return sums;
}

function add(a: SubscriptionFigures, b: SubscriptionFigures, plus: Plus): SubscriptionFigures {
  return {
    id: a.id,
    unsettled: plus(a.unsettled, b.unsettled),
    lost: plus(a.lost, b.lost),
    groupsParked: plus(a.groupsParked, b.groupsParked),
    groupsBlocked: plus(a.groupsBlocked, b.groupsBlocked),
    groupsReady: plus(a.groupsReady, b.groupsReady),
    groupsRetrying: plus(a.groupsRetrying, b.groupsRetrying),
    groupsRunning: plus(a.groupsRunning ?? 0, b.groupsRunning ?? 0),
    parkedMessages: plus(a.parkedMessages, b.parkedMessages),
    oldestUnsettledMs: Math.max(a.oldestUnsettledMs, b.oldestUnsettledMs),
    oldest: addOldest(a.oldest, b.oldest),
    failuresMax: Math.max(a.failuresMax, b.failuresMax),
    // Each consumer is attached to all partitions.
    consumers: Math.max(a.consumers, b.consumers),
    storedPerSecond: plus(a.storedPerSecond, b.storedPerSecond),
    settledPerSecond: plus(a.settledPerSecond, b.settledPerSecond),
    ratesUnknown: a.ratesUnknown || b.ratesUnknown,
    causes: addCauses(a.causes, b.causes, plus),
    retryingCauses: addCauses(a.retryingCauses, b.retryingCauses, plus),
    stuck: addStuck(a.stuck, b.stuck, plus),
    deaths: addDeaths(a.deaths, b.deaths, plus),
    kept: addKept(a.kept, b.kept, plus),
    keptUnknown: a.keptUnknown || b.keptUnknown,
    deadLetterCause: a.deadLetterCause ?? b.deadLetterCause,
    stuckSend: a.stuckSend ?? b.stuckSend,
  };
}

function addOldest(a: OldestMessages = {}, b: OldestMessages = {}): OldestMessages {
  const oldest = { ...a };
  for (const state of BACKLOG_STATES) {
    const age = b[state];
    if (age !== undefined) oldest[state] = Math.max(a[state] ?? 0, age);
  }
  return oldest;
}

function addCauses(a: readonly CauseFigures[], b: readonly CauseFigures[], plus: Plus): CauseFigures[] {
  const causes = new Map(a.map((cause) => [cause.id, cause]));
  for (const cause of b) {
    const { groups = 0, waiting = 0, examples } = causes.get(cause.id) ?? {};
    addCause(causes, {
      ...cause,
      groups: plus(groups, cause.groups) - groups,
      waiting: plus(waiting, cause.waiting) - waiting,
      examples: cause.examples.filter((group) => !examples?.includes(group)),
    });
  }
  return largestCauses(causes.values(), CAUSES_MAX);
}

function addStuck(
  a: StuckGroups | undefined,
  b: StuckGroups | undefined,
  plus: Plus,
): StuckGroups | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  return { ...(a.milliseconds >= b.milliseconds ? a : b), groups: plus(a.groups, b.groups) };
}

/** Several partitions can see the same death, so the counts don't add up. */
function addDeaths(
  a: RepeatedDeaths | undefined,
  b: RepeatedDeaths | undefined,
  plus: Plus,
): RepeatedDeaths | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  const most = a.held >= b.held ? a : b;
  const groups = a.held === b.held ? plus(a.groups, b.groups) : most.groups;
  return { ...most, count: Math.max(a.count, b.count), groups };
}

/** The group is that of the worse part: one that refuses, else the fuller, else the more overdue. */
function addKept(
  a: KeptMessages | undefined,
  b: KeptMessages | undefined,
  plus: Plus,
): KeptMessages | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  const order =
    Number(a.refuses ?? false) - Number(b.refuses ?? false) ||
    a.sizeRatio - b.sizeRatio ||
    a.overdue - b.overdue;
  return {
    ...(order >= 0 ? a : b),
    overdue: plus(a.overdue, b.overdue),
    sizeRatio: Math.max(a.sizeRatio, b.sizeRatio),
  };
}
