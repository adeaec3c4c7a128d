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
import type { AwakeExplanation } from '../../control/awake-reasons.ts';
import type { MetaState } from '../../meta/state.ts';
import { authorityFindings } from './authority-findings.ts';
import {
  clusterFindings,
  nodeFindings,
  retentionFindings,
  silentNodeFinding,
  subscriptionFindings,
  topicFindings,
} from './findings.ts';
import { heldIdFindings, producerNameFindings } from './limit-findings.ts';
import { isBehindCutLink, linkFindings } from './link-findings.ts';
import { memoryFindings } from './memory-findings.ts';
import { type NodeReport, sumFigures } from './node-report.ts';
import { leftOutboxFindings, outboxFindings, sendingTopicFindings } from './outbox-findings.ts';
import { sleepFindings } from './sleep-findings.ts';
import { stallFindings } from './stall-findings.ts';

const NO_FIGURES: SubscriptionFigures = {
  id: 0,
  unsettled: 0,
  lost: 0,
  groupsParked: 0,
  parkedMessages: 0,
  oldestUnsettledMs: 0,
  consumers: 0,
  storedPerSecond: 0,
  settledPerSecond: 0,
  causes: [],
};

/** Puts the reports of the nodes together. `fullTopics` has the topics that are nearly full. */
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
  const figures = sumFigures(reports.flatMap((report) => report.subscriptions));
  const lacksLeader =
    !reports.some(({ node }) => node === metaLeader) ||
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
    const found = [
      ...topicFindings(summary, record, fullTopics.get(id)),
      ...sleepFindings(record, reports),
      ...leftOutboxFindings(record, led, state),
    ];
    for (const { id: subscription, name, paused } of state.subscriptions(id)) {
      const { stuck, kept, stuckSend, ...sum } = figures.get(subscription) ?? NO_FIGURES;
      const rates = {
        storedPerSecond: Math.round(sum.storedPerSecond),
        settledPerSecond: Math.round(sum.settledPerSecond),
        ratesUnknown: sum.ratesUnknown === true,
      };
      const one = Object.assign({ topic, name, paused }, sum, rates, {
        groupsBlocked: sum.groupsBlocked ?? 0,
      });
      subscriptions.push(one);
      causes.push(...sum.causes.map((cause) => ({ ...cause, topic, subscription: name })));
      found.push(
        ...outboxFindings(one, stuckSend, state),
        ...subscriptionFindings(one, stuck, summary.silentPartitions > 0),
        ...retentionFindings(one, kept),
      );
    }
    findings.push(...found.map((one) => ({ ...one, topic })));
    return summary;
  });
  findings.sort((a, b) => Number(b.critical) - Number(a.critical));
  // Scripts take any finding for a fault, but an ordinary import can cause a stall.
  const notes = reports.flatMap(({ node, stalls = [] }) => stallFindings(node, stalls));
  notes.push(...reports.flatMap((report) => memoryFindings(report, state)));
  const holders = [...led.values()].flatMap(({ idHolders = [] }) => idHolders);
  notes.push(...producerNameFindings(state.producerNameCount), ...heldIdFindings(holders, state));
  notes.push(...reports.flatMap((report) => authorityFindings(report, timeMs)));
  return { timeMs, findings, notes, nodes, topics, subscriptions, causes };
}
