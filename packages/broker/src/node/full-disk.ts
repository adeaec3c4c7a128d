import { type Clock, META_SHARD, type ShardHost } from '@seriatim/multiraft';
import { handOver, isLed } from './hand-over.ts';
import type { Logger } from './log.ts';

const LOOK_MILLISECONDS = 1_000;

/** What is watched, and where changes are told. */
export interface FullDiskOptions {
  readonly host: ShardHost;
  readonly clock: Clock;
  readonly hasRoom: () => boolean;
  readonly log: Pick<Logger, 'info' | 'warn'>;
}

/**
 * Lets other nodes lead while this node's disk is nearly full, because it would refuse every
 * message. New replicas stop copying. Looks every second until the returned function is called.
 */
export function watchFullDisk({ host, clock, hasRoom, log }: FullDiskOptions): () => Promise<void> {
  let hadRoom = true;
  let cancel: () => void = () => {};
  const look = (): void => {
    const isFull = !hasRoom();
    if (isFull && hadRoom)
      log.warn('the disk is nearly full: other nodes lead as far as they can, and new replicas here wait');
    if (!isFull && !hadRoom) log.info('there is room for messages again');
    hadRoom = !isFull;
    for (const shard of host.shards()) {
      // A learner that declines can't catch up, but a node can't work without the meta state.
      shard.decline?.(isFull && !(shard.id === META_SHARD && shard.status().role === 'learner'));
      if (isFull && isLed(shard)) handOver(shard);
    }
    cancel = clock.after(LOOK_MILLISECONDS, look);
  };
  look();
  return async () => cancel();
}
