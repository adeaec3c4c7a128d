/** Checks that a group with stored messages is found, whether it is awake or sleeps. */
import type { Offset } from '@seriatim/broker/internal';
import { RefusalError } from '@seriatim/protocol';
import { isRemoved, nameOf, ORDERS } from './ledger.ts';
import type { Scene } from './scene.ts';

const READ_BYTES = 1024 * 1024;

/** Asks any node for the group's route. */
export async function checkRoute({ ledger, world }: Scene, group: string): Promise<void> {
  const last = ledger.of(group).at(-1);
  try {
    await world.call(({ answer }, deadline) => answer('GetRoute', { topic: ORDERS, group }, deadline));
  } catch (error) {
    if (!(error instanceof RefusalError)) throw error;
    if (error.code === 'UNKNOWN_GROUP' && last !== undefined && !isRemoved(last))
      world.faults.push(`found: ${nameOf(last)} is stored, but its group is unknown`);
  }
}

/** Reads the group's last message by the group's name, at any replica that has it. */
export async function checkRead({ ledger, world }: Scene, group: string): Promise<void> {
  const last = ledger.of(group).at(-1);
  if (last === undefined) return;
  try {
    await world.call(async ({ partitions, state }) => {
      const shard = state.topic(ORDERS)?.partitions[last.partition]?.shard;
      const replica = shard === undefined ? undefined : partitions.get(shard);
      if (replica === undefined || replica.highWatermark <= last.offset) return;
      const { runSequences } = await replica.read(last.offset as Offset, READ_BYTES, group);
      if (runSequences[0] !== last.sequence)
        world.faults.push(`found: a read of its group misses ${nameOf(last)}`);
    });
  } catch (error) {
    if (!(error instanceof RefusalError)) throw error;
  }
}
