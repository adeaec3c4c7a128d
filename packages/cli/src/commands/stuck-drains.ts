import type { Finding, ListNodesResponse, NodeDetails } from '@seriatim/protocol';

/** "A change of the nodes does not end" */
const RUNBOOK = 17;

/** True for a new node that will take replicas as soon as it runs. */
export const isExpected = ({ state, alive, replicas }: NodeDetails): boolean =>
  state === 'joining' || (state === 'active' && !alive && replicas === 0);

/** Describes each node that must give replicas away, although no other node can take them. */
export function stuckDrains({ nodes, settled }: ListNodesResponse): readonly Finding[] {
  if (!settled || nodes.some(isExpected)) return [];
  return nodes
    .filter(({ state, movesLeft }) => (state === 'draining' || state === 'leaving') && movesLeft > 0)
    .map(({ id, state }) => ({
      critical: false,
      problem: `Node ${id} is ${state}, but its replicas can't move to another node now.`,
      advice: `Start the nodes that are down, or add a node. To keep node ${id}: npx seriatim node drain ${id} --cancel`,
      runbook: RUNBOOK,
      topic: '',
      subscription: '',
    }));
}
