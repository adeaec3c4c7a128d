/**
 * The gate: a node opens its partitions only from {@link FLOOR_LEVEL} on, and raises an older
 * cluster to that level once all members know it. The raise rewrites nothing, because a partition
 * applies an entry by its kind. Until then the node writes nothing that its old release can't read.
 */
import type { NodeId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { FLOOR_LEVEL, isBelowFloor } from '../../meta/levels.ts';
import type { MetaState } from '../../meta/state.ts';
import { pauseUnless } from '../../runtime/deadline.ts';
import type { ControlContext } from '../context.ts';

const LOOK_MILLISECONDS = 50;
const RAISE_MILLISECONDS = 5_000;

/** What {@link whyGated} says if the node waits for no other one. */
export const STARTING = 'this node is starting; try again';

type Members = Pick<MetaState, 'featureLevel' | 'metaReplicas' | 'node'>;

/** The members that have not started with a release that knows the floor. */
export const awaitedNodes = (state: Members): readonly NodeId[] =>
  state.metaReplicas.flatMap(({ node }) => ((state.node(node)?.featureLevel ?? 0) < FLOOR_LEVEL ? node : []));

/** Says why a node below the floor does not serve, and what to do. */
export function whyGated(state: Members): string {
  const awaited = awaitedNodes(state);
  if (awaited.length === 0) return STARTING;
  const names = `node ${awaited.join(' and node ')}`;
  if (state.featureLevel === 0) return `the cluster is new, and waits for the first start of ${names}`;
  return (
    `the data has feature level ${state.featureLevel}, so this node serves only once all nodes run 0.2.0 or later. ` +
    `It waits for ${names}. If older nodes still serve, upgrading the next one can stop them: ` +
    'to avoid that outage, start this node with its old release, and upgrade to 0.2.0 first. ' +
    'If a node has lost its disk, start it with an empty one. ' +
    'If it can never return, run `npx seriatim cluster recover --lost NODE`, and then again with --accept-data-loss'
  );
}

/**
 * Raises an older cluster to the floor. Each node does that, because a meta leader of the previous
 * release would not. Call it once this node is registered, so that its state is current.
 */
export async function raiseToFloor(
  { clock, onEvent, state, submit }: Pick<ControlContext, 'clock' | 'onEvent' | 'state' | 'submit'>,
  signal: AbortSignal,
): Promise<void> {
  // The meta leader gives a new cluster its first level.
  while (!signal.aborted && isBelowFloor(state)) {
    if (state.featureLevel > 0 && awaitedNodes(state).length === 0) {
      onEvent(`all nodes are upgraded; the feature level rises to ${FLOOR_LEVEL}`);
      try {
        await submit({ type: 'raiseFeatureLevel', level: FLOOR_LEVEL }, clock.now() + RAISE_MILLISECONDS);
      } catch (error) {
        if (!(error instanceof RefusalError)) throw error;
      }
    }
    await pauseUnless(clock, LOOK_MILLISECONDS, signal);
  }
}
