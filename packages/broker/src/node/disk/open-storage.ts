import { resolve } from 'node:path';
import type { Clock, NodeId, RecoveredShard } from '@seriatim/multiraft';
import { META_SHARD } from '@seriatim/multiraft';
import {
  defaultStorageConfig,
  type FileSystem,
  listSetAside,
  lockDirectory,
  type NodeStore,
  nodeFileSystem,
  type OpenedNodeStore,
  openNodeStore,
  removeSetAside,
  type SetAside,
} from '@seriatim/storage';
import { WritePause } from '../../backup/write-pause.ts';
import { type OwnIdentity, ownIdentity } from '../../control/member/formation.ts';
import type { Membership } from '../../meta/membership.ts';
import type { Logger } from '../../runtime/log.ts';
import { RealClock } from '../../runtime/real-clock.ts';
import type { NodeConfig } from '../config/config.ts';
import { bufferBytesMax, memorySize } from '../config/memory-size.ts';
import { shardDescriptors } from '../config/shard-descriptors.ts';
import { makeDataPrivate } from './private-data.ts';

/** What {@link openStorage} needs. */
export interface StorageOptions {
  readonly config: NodeConfig;
  readonly clock: Clock;
  readonly log: Logger;
  readonly onFault: (error: Error) => void;
  /** A sync of the journal took this many milliseconds. */
  readonly onSync: (milliseconds: number) => void;
}

/** Opens the data directory. When this resolves, the boot number counts this start. */
export async function openStorage(options: StorageOptions): Promise<NodeStorage> {
  const { config, clock, log, onFault, onSync } = options;
  const directory = resolve(config.dataDirectory);
  await makeDataPrivate(directory);
  const pause = new WritePause(clock);
  const opened = await openNodeStore({
    directory,
    node: config.nodeId as NodeId,
    files: nodeFileSystem(),
    descriptorsMax: shardDescriptors(config),
    onSync,
    pause: () => pause.current,
    lock: lockDirectory,
    clock,
    random: Math.random,
    onFault,
    config: {
      freeBytesRefuse: config.freeSpace.produceBytesMin,
      freeBytesStop: config.freeSpace.runBytesMin,
      segmentBytes: config.storage.segmentBytes,
      segmentBacklogBytesMax: Math.min(
        defaultStorageConfig.segmentBacklogBytesMax,
        bufferBytesMax(memorySize(config), 'segments'),
      ),
      checkpointBytes: config.storage.imageAfterBytes,
      scrubIntervalMilliseconds: config.storage.scrubIntervalMilliseconds,
      scrubBytesPerSecondMax: config.storage.scrubBytesPerSecondMax,
    },
  });
  if (opened.type === 'lost')
    log.error(
      { reason: opened.reason },
      'data is lost: what is left is set aside, this node needs new replicas',
    );
  const whole = opened.type === 'lost' ? await opened.startOver() : opened;
  for (const warning of whole.warnings) log.warn({ warning }, 'damage found on disk');
  return new NodeStorage(directory, whole, nodeFileSystem(), pause);
}

/**
 * The node's disk, as the rest of the node sees it: the store, the node's identity, and the
 * replicas that may still be used.
 */
export class NodeStorage {
  readonly directory: string;
  readonly pause: WritePause;
  readonly #files: FileSystem;
  #opened: OpenedNodeStore;
  #recovered: readonly RecoveredShard[];
  /** True while the contents of the store are being set aside. They no longer count then. */
  #startsOver = false;

  constructor(
    directory: string,
    opened: OpenedNodeStore,
    files: FileSystem = nodeFileSystem(),
    pause: WritePause = new WritePause(new RealClock()),
  ) {
    this.#files = files;
    this.pause = pause;
    this.directory = directory;
    this.#opened = opened;
    this.#recovered = opened.recovered;
  }

  /** After {@link startOver} this is another object, with the same identity. */
  get store(): NodeStore {
    return this.#opened.store;
  }

  /** Replicas found on disk that may be opened under their ids. */
  get recovered(): readonly RecoveredShard[] {
    return this.#recovered;
  }

  /** The newest membership that this node has stored. */
  get membership(): Membership | null {
    return (this.store.identity.current.membership as Membership | undefined) ?? null;
  }

  get bootNumber(): number {
    return this.store.identity.current.bootNumber;
  }

  /**
   * What the disk says about this node now. A node that lost its data is formed again once it has
   * its new meta replica.
   */
  identity(): OwnIdentity {
    const hasMetaReplica = !this.#startsOver && this.store.has(META_SHARD);
    return ownIdentity(this.store.identity.current, hasMetaReplica);
  }

  /**
   * Records durably that this node takes part, with `bootNumber` if that is higher than its own.
   */
  async takePart(clusterId: string, bootNumber: number): Promise<void> {
    if (bootNumber > this.bootNumber) await this.store.identity.update({ bootNumber });
    await this.store.identity.joinCluster(clusterId);
  }

  /**
   * Sets all replicas here aside, because none may be used any more. Goes on with an empty store.
   */
  async startOver(): Promise<void> {
    const { losses, bootNumber } = this.store.identity.current;
    const isEmpty = this.#recovered.length === 0;
    // From now on the node counts as one that lost its data.
    this.#recovered = [];
    this.#startsOver = true;
    if (!losses.includes(bootNumber)) {
      await this.store.identity.update({ losses: [...losses, bootNumber] });
    }
    if (!isEmpty) this.#opened = await this.#opened.startOver();
    this.#startsOver = false;
  }

  /**
   * Call this when the cluster has given this node new replicas. The next start will then set those
   * here aside. Returns the error that must end the node.
   */
  async endReplaced(): Promise<Error> {
    await this.store.identity.update({ isReplaced: true });
    return new Error(
      'the cluster gave this node new replicas: start it again, and it sets its data aside until the new ones have caught up',
    );
  }

  /** What was set aside, at this start or an earlier one. */
  setAside(): Promise<readonly SetAside[]> {
    return listSetAside(this.#files, this.directory);
  }

  /** Removes what was set aside. Call this only when the node is whole without it. */
  removeSetAside(): Promise<void> {
    return removeSetAside(this.#files, this.directory);
  }
}
