import type { ShardId } from '@seriatim/multiraft';
import type {
  Cause,
  Finding,
  NodeSummary,
  Overview,
  SubscriptionSummary,
  TopicSummary,
} from '@seriatim/protocol';
import type { TopicId } from '../../contracts/cluster.ts';
import type { SubscriptionFigures } from '../../contracts/repair.ts';
import type { SubscriptionId } from '../../contracts/subscription.ts';
import type { AwakeExplanation } from '../../control/awake-reasons.ts';
import { EXPIRY_LEVEL } from '../../meta/levels.ts';
import type { MetaState } from '../../meta/state.ts';
import type { FrozenConsumer } from '../consume/frozen-consumers.ts';
import { shownSubscriptionEtag } from '../etags.ts';
import { backupFindings } from './backup-findings.ts';
import { credentialFindings } from './credential-findings.ts';
import {
  clusterFindings,
  nodeFindings,
  silentNodeFinding,
  timerFindings,
  topicFindings,
} from './findings.ts';
import { heldIdFindings, producerNameFindings } from './limit-findings.ts';
import { isBehindCutLink, linkFindings } from './link-findings.ts';
import { memoryFindings } from './memory-findings.ts';
import { type NodeReport, sumFigures } from './node-report.ts';
import { leftOutboxFindings, outboxFindings, sendingTopicFindings } from './outbox-findings.ts';
import { placementFindings } from './placement-findings.ts';
import { relayFindings } from './relay-findings.ts';
import { retentionFindings } from './retention-findings.ts';
import { sleepFindings } from './sleep-findings.ts';
import { isLasting, stallFindings } from './stall-findings.ts';
import {
  type ReportedSubscription,
  subscriptionFindings,
  subscriptionNotes,
} from './subscription-findings.ts';

const NO_FIGURES: SubscriptionFigures = {
  id: 0,
  unsettled: 0,
  lost: 0,
  groupsBlocked: 0,
  groupsParked: 0,
  groupsReady: 0,
  groupsRetrying: 0,
  parkedMessages: 0,
  failuresMax: 0,
  oldestUnsettledMs: 0,
  consumers: 0,
  storedPerSecond: 0,
  settledPerSecond: 0,
  ratesUnknown: false,
  causes: [],
  retryingCauses: [],
};

/**
 * Puts the reports of the nodes together. What has an alert is a finding, and the rest is a note.
 * `fullTopics` has the topics that are nearly full.
 */
export function overviewOf(
  state: MetaState,
  reports: readonly NodeReport[],
  metaLeader: number | undefined,
  timeMs: number,
  fullTopics: ReadonlyMap<TopicId, AwakeExplanation> = new Map(),
): Required<Omit<Overview, 'node' | 'repairs'>> {
  const led = new Map(
    reports.flatMap(({ partitions }) => partitions.map((one) => [one.shard, one] as const)),
  );
  const { figures, overlapping } = figuresOf(reports, state);
  const frozen = frozenOf(reports);
  const hasMetaLeader = reports.some(({ node }) => node === metaLeader);
  const lacksLeader =
    !hasMetaLeader ||
    state.topics().some(({ partitions }) => partitions.some(({ shard }) => !led.has(shard)));
  const findings: Finding[] = linkFindings(reports);
  const nodes = state.nodes().map(({ id, clientAddress }): NodeSummary => {
    const report = reports.find(({ node }) => node === id);
    const { version = '', httpAddress = '', freeBytes = 0, partitions = [] } = report ?? {};
    const answers = report !== undefined;
    const replicasBehind = answers ? [...led.values()].filter(({ behind }) => behind.includes(id)).length : 0;
    const roles = {
      leadsMeta: answers && id === metaLeader,
      ledPartitions: partitions.length,
      replicasBehind,
    };
    const summary = { id, address: clientAddress, answers, version, httpAddress, freeBytes, ...roles };
    if (!answers && !isBehindCutLink(reports, id)) findings.push(silentNodeFinding(summary, lacksLeader));
    return summary;
  });
  for (const summary of nodes) {
    const report = reports.find(({ node }) => node === summary.id);
    if (report !== undefined) findings.push(...nodeFindings(summary, report, timeMs));
  }
  findings.push(...clusterFindings(nodes, state), ...sendingTopicFindings(led, state));
  const subscriptions: SubscriptionSummary[] = [];
  const causes: Cause[] = [];
  const retryingCauses: Cause[] = [];
  const notes: Finding[] = [];
  const topics = state.topics().map((record): TopicSummary => {
    const { id, name: topic, partitions } = record;
    const summary = {
      name: topic,
      partitions: partitions.length,
      silentPartitions: partitions.filter(({ shard }) => !led.has(shard)).length,
      messages: partitions.reduce((sum, { shard }) => sum + (led.get(shard)?.messages ?? 0), 0),
      groups: state.routeCount(id),
      sleepingGroups: partitions.reduce((sum, { shard }) => sum + (led.get(shard)?.sleepingGroups ?? 0), 0),
    };
    const placement = placementFindings(record, state);
    notes.push(...placement.notes);
    const found = [
      ...topicFindings(summary, record, fullTopics.get(id)),
      ...placement.findings,
      ...sleepFindings(record, reports),
      ...leftOutboxFindings(record, led, state),
    ];
    const overdue = Math.max(...partitions.map(({ shard }) => led.get(shard)?.timerOverdueMs ?? 0));
    found.push(...timerFindings(record, overdue));
    for (const definition of state.subscriptions(id)) {
      const { id: subscription, name, paused, steps } = definition;
      const isPartial = summary.silentPartitions > 0 || overlapping.has(subscription);
      const known = { topic, name, paused, isPartial, frozen: frozen.get(subscription) ?? [] };
      const one = Object.assign(known, figures.get(subscription) ?? NO_FIGURES);
      const placed = <Item>(items: Iterable<Item>): (Item & Pick<Cause, 'topic' | 'subscription'>)[] =>
        Array.from(items, (item) => ({ ...item, topic, subscription: name }));
      subscriptions.push({ ...summaryOf(one), ...shownSubscriptionEtag(state, definition) });
      causes.push(...placed(one.causes));
      retryingCauses.push(...placed(one.retryingCauses));
      notes.push(...placed(subscriptionNotes(one)));
      found.push(
        ...placed(outboxFindings(one, one.stuckSend, state)),
        ...placed(subscriptionFindings(one)),
        ...placed(retentionFindings(one, !steps && state.featureLevel >= EXPIRY_LEVEL)),
      );
    }
    findings.push(...found.map((one) => ({ ...one, topic })));
    return summary;
  });
  for (const { node, stalls = [] } of reports) {
    findings.push(...stallFindings(node, stalls.filter(isLasting)));
    notes.push(
      ...stallFindings(
        node,
        stalls.filter((one) => !isLasting(one)),
      ),
    );
  }
  findings.push(...reports.flatMap((report) => memoryFindings(report, state)));
  findings.push(
    ...backupFindings(state.backups, timeMs),
    ...relayFindings(state.relays, timeMs, hasMetaLeader),
  );
  const holders = [...led.values()].flatMap(({ idHolders }) => idHolders);
  findings.push(...producerNameFindings(state.producerNameCount), ...heldIdFindings(holders, state));
  const credentials = credentialFindings(
    reports,
    nodes.map(({ id }) => id),
    timeMs,
  );
  findings.push(...credentials.findings);
  notes.push(...credentials.notes);
  findings.sort((a, b) => Number(b.critical) - Number(a.critical));
  return { timeMs, findings, notes, nodes, topics, subscriptions, causes, retryingCauses };
}

/**
 * The reports are not of one moment, so the old and the new leader can both report a partition. A
 * report has only sums. The subscriptions in `overlapping` therefore get the larger of the two.
 */
function figuresOf(
  reports: readonly NodeReport[],
  state: MetaState,
): Record<'figures' | 'overlapping', ReadonlyMap<number, SubscriptionFigures>> {
  const leaders = new Map<number, number>();
  for (const { shard } of reports.flatMap(({ partitions }) => partitions))
    leaders.set(shard, (leaders.get(shard) ?? 0) + 1);
  const separate: SubscriptionFigures[] = [];
  const shared: SubscriptionFigures[] = [];
  for (const { partitions, subscriptions } of reports) {
    const twice = partitions.filter(({ shard }) => leaders.get(shard) !== 1);
    const topics = new Set(twice.map(({ shard }) => state.shardOwner(shard as ShardId)?.topic.id));
    for (const part of subscriptions) {
      if (topics.has(state.subscriptionById(part.id as SubscriptionId)?.topic)) shared.push(part);
      else separate.push(part);
    }
  }
  const overlapping = sumFigures(shared, Math.max);
  return { figures: sumFigures([...separate, ...overlapping.values()]), overlapping };
}

/** The frozen consumers of each subscription, the longest silence first. Several nodes can report one. */
function frozenOf(reports: readonly NodeReport[]): ReadonlyMap<SubscriptionId, readonly FrozenConsumer[]> {
  const streams = reports
    .flatMap(({ frozen = [] }) => frozen)
    .sort((a, b) => b.milliseconds - a.milliseconds);
  const consumers = new Map<SubscriptionId, FrozenConsumer[]>();
  for (const stream of streams) {
    const known = consumers.get(stream.subscription) ?? [];
    if (!known.some(({ session }) => session === stream.session)) known.push(stream);
    consumers.set(stream.subscription, known);
  }
  return consumers;
}

const summaryOf = (one: ReportedSubscription): SubscriptionSummary => ({
  topic: one.topic,
  name: one.name,
  paused: one.paused,
  unsettled: one.unsettled,
  oldestUnsettledMs: one.oldestUnsettledMs,
  lost: one.lost,
  consumers: one.consumers,
  consumersFrozen: one.frozen?.length ?? 0,
  storedPerSecond: Math.round(one.storedPerSecond),
  settledPerSecond: Math.round(one.settledPerSecond),
  ratesUnknown: one.ratesUnknown,
  parkedMessages: one.parkedMessages,
  groupsParked: one.groupsParked,
  groupsBlocked: one.groupsBlocked,
  groupsRetrying: one.groupsRetrying,
  groupsReady: one.groupsReady,
  groupsRunning: one.groupsRunning ?? 0,
});
