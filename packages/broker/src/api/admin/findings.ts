/**
 * Says in words what is wrong. The numbers are those of the runbooks in docs/operating/runbooks.md.
 */

import type { Finding, NodeSummary, TopicSummary } from '@seriatim/protocol';
import { about, count, size } from '@seriatim/protocol/words';
import type { TopicView } from '../../contracts/cluster.ts';
import { aheadOrBehind, type ClockHealth, SKEW_MILLISECONDS_MAX } from '../../contracts/node-time.ts';
import type { AwakeExplanation } from '../../control/awake-reasons.ts';
import type { MetaState } from '../../meta/state.ts';
import type { NodeHealth } from './node-report.ts';

const SLOW_SYNC_MILLISECONDS = 500;
export const CERTIFICATE_MILLISECONDS: number = 14 * 24 * 60 * 60_000;
const OVERDUE_TIMER_MILLISECONDS = 60_000;
/** A disk is nearly full with this many times the free space that the node needs. */
const DISK_FACTOR = 4;
const GROUPS_PART = 0.95;

export const finding = (runbook: number, problem: string, advice: string, critical = false): Finding => ({
  critical,
  problem,
  advice,
  runbook,
  topic: '',
  subscription: '',
});

export function* clusterFindings(nodes: readonly NodeSummary[], state: MetaState): Generator<Finding> {
  for (const { id, address } of state.membership?.members ?? []) {
    if (state.node(id) !== undefined) continue;
    yield finding(
      17,
      `Node ${id} (${address}) was added, but has not joined.`,
      'Start it, and read its log.',
    );
  }
  if (state.featureLevel > 0 && state.nodes().every((node) => node.featureLevel > state.featureLevel)) {
    const advice = 'When you trust the new version: npx seriatim cluster upgrade --finish';
    yield finding(17, 'All nodes are upgraded, but the upgrade is not finished.', advice);
  }
  if (nodes.some(({ leadsMeta }) => leadsMeta)) return;
  const problem = 'The cluster has no leader. New groups, repairs and changes to topics wait.';
  yield finding(5, problem, 'Start the nodes that are down, and check the network between the nodes.', true);
}

/** The finding is critical if a shard lacks a leader: the silent node is the likely cause. */
export const silentNodeFinding = ({ id, address }: NodeSummary, lacksLeader: boolean): Finding =>
  finding(
    1,
    `Node ${id} (${address}) does not answer.`,
    'Partitions with a majority of replicas on other nodes go on, and lose nothing. If its process runs, check the network to it. Otherwise read the end of its log, and start it again with the same data. If it can never return: npx seriatim node replace',
    lacksLeader,
  );

/** `now`: milliseconds since 1970. */
export function* nodeFindings(
  { id, replicasBehind }: NodeSummary,
  health: NodeHealth,
  now: number,
): Generator<Finding> {
  const { freeBytes, freeBytesMin, lastSyncMilliseconds, segmentsToRepair, certificateExpiresAt } = health;
  if (freeBytes < freeBytesMin * DISK_FACTOR) {
    const problem = `Node ${id} has ${size(freeBytes)} of free disk space. Below ${size(freeBytesMin)} it refuses messages.`;
    yield finding(
      2,
      problem,
      'Free some space, or shorten the retention of large topics.',
      freeBytes < freeBytesMin,
    );
  }
  if (replicasBehind > 0) {
    yield finding(
      10,
      `Node ${id} is behind in ${count(replicasBehind, 'partition')}.`,
      'Stop no other node until it has caught up.',
    );
  }
  if (health.isDiskStalled === true) {
    yield finding(
      13,
      `The disk of node ${id} has finished no write for more than a second.`,
      'Other nodes do its work. Check that disk, and stop no other node meanwhile.',
    );
  } else if (lastSyncMilliseconds > SLOW_SYNC_MILLISECONDS) {
    yield finding(
      13,
      `The last write to the disk of node ${id} took ${about(lastSyncMilliseconds)}.`,
      'If this lasts, find out what else uses that disk.',
    );
  }
  if (segmentsToRepair > 0) {
    yield finding(
      3,
      `Node ${id} has ${count(segmentsToRepair, 'damaged file')}.`,
      'Keep all nodes running, so that it can copy the data. Then check its disk.',
    );
  }
  if (health.hasStalePeers) {
    const advice = 'Name the other nodes there, and restart it. With an empty disk it would not find them.';
    yield finding(4, `The setting peers of node ${id} names no other node of the cluster.`, advice);
  }
  if (health.clock !== undefined) yield* clockFindings(id, health.clock);
  const left = (certificateExpiresAt ?? Number.POSITIVE_INFINITY) - now;
  if (left < CERTIFICATE_MILLISECONDS) {
    const when = left > 0 ? `expires in ${about(left)}` : 'has expired';
    yield finding(
      15,
      `The certificate of node ${id} ${when}.`,
      'Replace its files; it needs no restart.',
      left <= 0,
    );
  }
}

function* clockFindings(node: number, { offset, isDisputed, spread, jump }: ClockHealth): Generator<Finding> {
  const advice = 'Set the clock of each machine, and check its time service.';
  if (isDisputed) {
    const problem = `Node ${node} finds no majority of clocks that agree: they differ by ${about(spread)}. It removes nothing by age.`;
    // Nobody knows which clock is right, and setting the right one would make a wrong majority.
    yield finding(
      18,
      problem,
      'Compare each clock with the true time, not with another node. Set the wrong one.',
    );
    return;
  }
  if (Math.abs(offset) > SKEW_MILLISECONDS_MAX) {
    yield finding(18, `The clock of node ${node} is ${aheadOrBehind(offset)}. The node ignores it.`, advice);
  }
  if (jump !== 0) {
    yield finding(
      18,
      `The time of node ${node} jumped in the last hour, and is now ${aheadOrBehind(jump)}.`,
      'Check its clock, unless it was stopped for that long. Retention does not count the jump, so messages may stay longer.',
    );
  }
}

/** True if a topic with this many groups awake gets a finding. */
export const isNearlyFull = (groups: number, { groupsMax }: TopicView): boolean =>
  groups >= groupsMax * GROUPS_PART;

/** `awake` is given if the topic {@link isNearlyFull}. */
export function* topicFindings(
  { name, silentPartitions, groups }: TopicSummary,
  { groupsMax, partitions, replicas }: TopicView,
  awake: AwakeExplanation | undefined,
): Generator<Finding> {
  const short = partitions.filter((partition) => partition.replicas.length < replicas).length;
  if (short > 0) {
    const problem = `Topic ${name} has too few replicas in ${count(short, 'partition')}.`;
    yield finding(
      16,
      problem,
      `It needs ${count(replicas, 'node')}. Add the missing ones: npx seriatim node add`,
    );
  }
  if (silentPartitions > 0) {
    const problem = `No leader answers for ${count(silentPartitions, 'partition')} of topic ${name}.`;
    yield finding(
      5,
      problem,
      'If this lasts longer than a few seconds, start the nodes that are down.',
      true,
    );
  }
  if (awake !== undefined) {
    const problem = `Topic ${name} has ${count(groups, 'group')} awake. At ${groupsMax.toLocaleString('en')} it refuses new ones. ${awake.reasons}`;
    yield finding(8, problem, awake.advice, groups >= groupsMax);
  }
}

/** `overdue`: milliseconds since the due time of the topic's earliest timer. */
export function* timerFindings({ name, holdTimers }: TopicView, overdue: number): Generator<Finding> {
  if (overdue <= OVERDUE_TIMER_MILLISECONDS) return;
  const problem = `A timer of topic ${name} has been due for ${about(overdue)}.`;
  const advice = holdTimers
    ? `The topic holds its timers. To let them fire: npx seriatim topic alter ${name} --hold-timers 0`
    : 'Check the clocks and the disks. If many timers are due together, wait.';
  yield { ...finding(19, problem, advice), topic: name };
}
