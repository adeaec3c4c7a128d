/**
 * Thrown when a shard's state is corrupt or was written by a newer version. The host stops this
 * shard and calls `onShardFault`. The node's other shards go on. A DecodeError from a state machine
 * has the same effect.
 */
export class ShardFault extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'ShardFault';
  }
}

/** Throws a {@link ShardFault} if a condition on the replicated state does not hold. */
export function mustHold(holds: boolean, message: string): asserts holds {
  if (!holds) throw new ShardFault(message);
}
