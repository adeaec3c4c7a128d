/**
 * Keeps what was set aside until this node holds everything again. It may be the only copy of
 * acknowledged messages, so nothing that a peer says is enough to remove it.
 */
import type { Clock } from '@seriatim/multiraft';
import type { ReplicaId } from '@seriatim/raft';
import { hasNeverJoined, type SetAside } from '@seriatim/storage';
import { FIRST_REPLICA } from '../../meta/model.ts';
import type { Logger } from '../../runtime/log.ts';
import type { NodeStorage } from './open-storage.ts';

const LOOK_MILLISECONDS = 2_000;

/** What the watch needs of its node. */
export interface SetAsideWatchOptions {
  readonly clock: Clock;
  readonly log: Pick<Logger, 'info' | 'warn'>;
  readonly storage: Pick<NodeStorage, 'directory' | 'setAside' | 'removeSetAside'>;
  readonly clusterId: string;
  readonly metaReplica: ReplicaId;
  /** Whether every replica placed on this node has caught up. */
  readonly isWhole: () => boolean;
}

/** Looks every two seconds until nothing is left; the returned function ends it. */
export async function watchSetAside(options: SetAsideWatchOptions): Promise<() => void> {
  const { clock, log, storage, isWhole } = options;
  const found = await storage.setAside();
  let cancel = (): void => {};
  if (found.length === 0) return cancel;
  const directory = `${storage.directory}/set-aside`;
  if (!found.every((aside) => isReplaced(aside, options))) {
    log.warn({ directory }, `data of unknown origin stays set aside; ${restoreHint(storage.directory)}`);
    return cancel;
  }
  const look = (): void => {
    if (!isWhole()) {
      cancel = clock.after(LOOK_MILLISECONDS, look);
      return;
    }
    storage.removeSetAside().then(
      () => log.info({ directory }, 'all replicas have caught up: removed what was set aside'),
      (error: unknown) => log.warn({ directory, err: error }, 'what was set aside could not be removed'),
    );
  };
  look();
  return () => cancel();
}

/** How people put what was set aside back into use. */
export function restoreHint(directory: string): string {
  return `to use it again, stop the node and run: seriatim-node restore-set-aside ${directory}`;
}

/**
 * True if the set-aside data can be deleted once this node has caught up: this cluster has its own
 * copy. A cluster that was formed anew, after all nodes had forgotten the old one, has none. Data
 * from before the node joined any cluster needs none.
 */
function isReplaced({ identity }: SetAside, { clusterId, metaReplica }: SetAsideWatchOptions): boolean {
  const heldNothing = identity !== null && hasNeverJoined(identity);
  return heldNothing || identity?.clusterId === clusterId || metaReplica >= FIRST_REPLICA;
}
