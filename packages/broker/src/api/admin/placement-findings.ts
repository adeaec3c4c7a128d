/** Names the partitions that the loss of one machine or zone would stop. */
import type { Finding } from '@seriatim/protocol';
import { count } from '@seriatim/protocol/words';
import type { TopicView } from '../../contracts/cluster.ts';
import { safestNodes } from '../../control/admin/safest-nodes.ts';
import { memberOf } from '../../meta/membership.ts';
import { LABELS, majorityLabel } from '../../meta/placement.ts';
import type { MetaState } from '../../meta/state.ts';
import { finding } from './findings.ts';

const RUNBOOK = 31;
const MOVE_ADVICE =
  'Start or remove the nodes that are down, and free full disks. The cluster then moves the replicas: npx seriatim node list --wait';

/**
 * A majority that the cluster could avoid is a finding. One that needs a further machine or zone is
 * a note. A cluster on one machine, or in one zone, gets neither.
 */
export function placementFindings(
  { name, partitions, replicas }: TopicView,
  state: MetaState,
): { readonly findings: Finding[]; readonly notes: Finding[] } {
  const active = state.nodes().filter(({ id }) => memberOf(state.membership, id)?.state === 'active');
  const found = { findings: [] as Finding[], notes: [] as Finding[] };
  for (const label of LABELS) {
    if (new Set(active.map((node) => node[label])).size < 2) continue;
    const [first, ...others] = partitions.flatMap(({ partition, replicas: placed }) => {
      const holders = placed.flatMap(({ node }) => state.node(node) ?? []);
      const place = majorityLabel(holders, label);
      return place === undefined ? [] : { partition, place };
    });
    if (first === undefined) continue;
    const more = others.length > 0 ? ` The topic has ${count(others.length + 1, 'such partition')}.` : '';
    const problem = `Most replicas of partition ${first.partition} of topic ${name} share the ${label} ${first.place}, so its loss would stop the partition.${more}`;
    const candidates = active.map((node) => ({ ...node, isAbsent: false }));
    if (majorityLabel(safestNodes(candidates, replicas), label) === undefined) {
      found.findings.push(finding(RUNBOOK, problem, MOVE_ADVICE));
    } else {
      const advice = `Add a node with another ${label}: npx seriatim node add`;
      found.notes.push({ ...finding(RUNBOOK, problem, advice), topic: name });
    }
  }
  return found;
}
