/** What a recovery needs at the gate, where no partition is open. */
import type { NodeId } from '@seriatim/multiraft';
import { type RecoveredShardInfo, RefusalError } from '@seriatim/protocol';
import { FLOOR_LEVEL, isBelowFloor } from '../../meta/levels.ts';
import { memberOf } from '../../meta/membership.ts';
import { heldReplicas, placedPartitions } from '../../meta/model.ts';
import type { MetaState } from '../../meta/state.ts';
import { pause } from '../../runtime/deadline.ts';
import type { ControlContext } from '../context.ts';
import { awaitedNodes, whyGated } from './gate.ts';

const LOOK_MILLISECONDS = 100;
/** The other nodes get this long to register, once the meta shard has a leader. */
const PASS_MILLISECONDS = 10_000;

type Context = Pick<ControlContext, 'ask' | 'clock' | 'state' | 'submitChecked'>;

/** The partitions whose placement has no majority without the lost nodes. */
export function placedWithoutMajority(state: MetaState, lost: readonly NodeId[]): RecoveredShardInfo[] {
  return state.placedTopics().flatMap((topic) =>
    placedPartitions(topic).flatMap((placed) => {
      const held = heldReplicas(placed);
      const left = held.filter(({ node }) => !lost.includes(node));
      if (2 * left.length > held.length) return [];
      const node = left[0]?.node ?? 0;
      return {
        topic: topic.name,
        partition: placed.partition,
        node,
        safeOffset: 0,
        offsetUnknown: node !== 0,
      };
    }),
  );
}

/**
 * Registers the lost nodes as upgraded, and waits until the gate opens. The recovery then goes on
 * as at any other time, and so needs no command that an earlier release would apply differently.
 */
export async function passGateWithout(
  { clock, state, submitChecked }: Context,
  lost: readonly NodeId[],
  deadline: number,
): Promise<void> {
  const end = Math.min(deadline, clock.now() + PASS_MILLISECONDS);
  const until = async (isDone: () => boolean): Promise<void> => {
    while (!isDone()) {
      if (clock.now() >= end)
        throw new RefusalError('NODE_CONFLICT', whyGated(state), { outcome: 'unknown' });
      await pause(clock, LOOK_MILLISECONDS);
    }
  };
  // A recovery that fails must not count the lost nodes as upgraded.
  await until(() => awaitedNodes(state).every((id) => lost.includes(id)));
  for (const id of lost) {
    const added = memberOf(state.membership, id);
    const unstarted = added && { id, bootNumber: 0, clientAddress: '', peerAddress: added.address, pid: 0 };
    const record = state.node(id) ?? unstarted;
    if (record === undefined) continue;
    await submitChecked({ type: 'registerNode', ...record, featureLevel: FLOOR_LEVEL }, deadline);
  }
  await until(() => !isBelowFloor(state));
}

/** Gives the nodes time to open their replicas. The recovery's survey refuses what stays closed. */
export async function untilReplicasOpen({ ask, clock, state }: Context, deadline: number): Promise<void> {
  const shards = state.placedTopics().flatMap((topic) => placedPartitions(topic).map(({ shard }) => shard));
  const end = (clock.now() + deadline) / 2;
  for (const { id } of state.nodes()) {
    while (clock.now() < end && !(await ask(id, { type: 'survey', shards }, deadline)).done)
      await pause(clock, LOOK_MILLISECONDS);
  }
}
