/** `seriatim backup restore`: writes the data directory of one node of a new cluster. */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { META_SHARD, type NodeId, type ShardId } from '@seriatim/multiraft';
import type { Index, ReplicaId, SnapshotMeta, Term } from '@seriatim/raft';
import {
  encodePiece,
  lockDirectory,
  type NodeStore,
  nodeFileSystem,
  openNodeStore,
  type RecordPiece,
} from '@seriatim/storage';
import { BackupError } from '../backup/backup-directory.ts';
import { explainDamage } from '../backup/damage-advice.ts';
import { identityOf } from '../backup/manifest-names.ts';
import { type OpenBackup, openBackup } from '../backup/open-backup.ts';
import { readPartition } from '../backup/partition-reading.ts';
import { EPOCHS_SKIPPED, restoredMeta } from '../backup/restored-meta.ts';
import { firstMetaConfiguration } from '../control/member/formation.ts';
import { writeImage } from '../meta/image.ts';
import type { TopicRecord } from '../meta/model.ts';
import { RealClock } from '../runtime/real-clock.ts';
import { type NodeConfig, splitAddress } from './config/config.ts';
import { shardDescriptors } from './config/shard-descriptors.ts';

/** What a store consists of. The identity comes last, because a node uses no data without it. */
const STORE_NAMES = ['journal', 'segments', 'images', 'identity'];

/** What a restore did. */
export interface RestoredNode {
  /** The same on all nodes that were restored alike. */
  readonly clusterId: string;
  /** The moment of the backup, milliseconds since 1970. */
  readonly timeMs: number;
  readonly topics: readonly string[];
  readonly notes: readonly string[];
}

/**
 * Gives the node of `config` its replicas from a backup. `topics`: empty for all. It never
 * overwrites data, and leaves none if the backup is damaged. A location means its newest backup.
 */
export async function restoreBackup(
  backup: string | OpenBackup,
  config: NodeConfig,
  topics: readonly string[],
  holdTimers: boolean = false,
): Promise<RestoredNode> {
  const node = config.nodeId as NodeId;
  const nodes = config.peers.map(({ id }) => id as NodeId).sort((a, b) => a - b);
  if (!nodes.includes(node)) throw new BackupError(`\`peers\` must name all new nodes, also node ${node}`);
  const opened = typeof backup === 'string' ? await openBackup(backup) : backup;
  const { directory, manifest } = opened;
  const explain = explainDamage(opened);
  // The nodes tell their labels only when they start. Nodes with the same host share a machine.
  const labels = new Map(
    config.peers.map(({ id, address }) => [id as NodeId, { machine: splitAddress(address).host }]),
  );
  const order = { backup: identityOf(manifest), nodes, labels, topics, holdTimers };
  const { tables, index, notes } = restoredMeta(await directory.read(manifest.meta).catch(explain), order);
  const timerNotes = new Set<string>();
  await createStore(config, async (store) => {
    const meta = { index, term: 1 as Term, configuration: firstMetaConfiguration(nodes) };
    const replica = node as number as ReplicaId;
    await install(store, { shard: META_SHARD, replica, meta }, writeImage(tables, index), []);
    for (const [shard, { topic, partition }] of tables.owners) {
      const replica = partition.replicas.find((placed) => placed.node === node)?.replica;
      if (replica === undefined) continue;
      const { copy, state, pieces } = await readPartition(directory, manifest, shard);
      const timers = state.timers.count + state.sleep.lasting.sums.timers;
      if (timers > 0 && !topic.isSending) timerNotes.add(timerNote(topic));
      const configuration = { voters: partition.founders, outgoing: [], learners: [], learnersNext: [] };
      const meta = { index: copy.index as Index, term: copy.term as Term, configuration };
      await install(store, { shard, replica, meta }, state.image(), pieces);
    }
    // The restore is each node's first start. So a peer without it counts as one that lost its
    // disk, and does not vote with an empty log.
    for (const peer of nodes) if (peer !== node) await store.identity.notePeer(peer, 1);
    await store.identity.update({ isRestored: true, time: null });
    await store.identity.joinCluster(tables.clusterId);
  }).catch(explain);
  return {
    clusterId: tables.clusterId,
    timeMs: manifest.timeMs,
    topics: [...tables.topicsByName.keys()],
    notes: [...notes, ...timerNotes],
  };
}

function timerNote({ name, holdTimers }: TopicRecord): string {
  const risk = 'overdue ones fire at once, some for the second time';
  return holdTimers
    ? `Topic "${name}" holds its pending timers. When you release them, ${risk}: npx seriatim topic alter ${name} --hold-timers 0`
    : `Topic "${name}" has pending timers. At the start, ${risk}. To check them first, restore all nodes with --hold-timers, into empty directories.`;
}

/** Stores a replica as if a leader had sent it an image. */
async function install(
  store: NodeStore,
  {
    shard,
    replica,
    meta,
  }: { readonly shard: ShardId; readonly replica: ReplicaId; readonly meta: SnapshotMeta },
  image: Iterable<Uint8Array>,
  pieces: AsyncIterable<RecordPiece> | readonly RecordPiece[],
): Promise<void> {
  const writer = store.receiveImage(shard, replica, meta);
  try {
    for (const chunk of image) await writer.add(chunk);
    for await (const piece of pieces) {
      if (store.status() === 'stop') {
        const free = `${store.statistics().freeBytes} bytes are free, less than freeSpace.runBytesMin`;
        throw new BackupError(`${free}; free some space, or restore fewer topics`);
      }
      await writer.addRecords(withoutMembers(piece));
    }
  } catch (error) {
    await writer.abort();
    throw error;
  }
  await writer.complete();
  const hardState = { term: (meta.term + EPOCHS_SKIPPED) as Term, vote: 0 as ReplicaId };
  await new Promise<void>((durable) =>
    store.write({ shard, replica, hardState, entries: [], reset: meta }, durable),
  );
}

/** Turns configurations into no-ops. A replayed log must not name the old members. */
function withoutMembers({ head, records }: RecordPiece): Uint8Array {
  const noop = { type: 'noop', data: new Uint8Array(0) } as const;
  const kept = records.map((record) =>
    record.entry.type === 'configuration' ? { ...record, entry: { ...record.entry, ...noop } } : record,
  );
  const bytes = kept.reduce((sum, { entry }) => sum + entry.data.length, 0);
  return encodePiece(head, kept, bytes);
}

type Fill = (store: NodeStore) => Promise<void>;

/** Fills a store in a draft directory, and moves it into the data directory when it is complete. */
async function createStore(config: NodeConfig, fill: Fill): Promise<void> {
  const directory = resolve(config.dataDirectory);
  const draft = join(directory, 'restoring');
  const files = nodeFileSystem();
  await files.makeDirectory(directory);
  const unlock = await lockDirectory(directory);
  try {
    if (STORE_NAMES.some((name) => existsSync(join(directory, name)))) {
      throw new BackupError(`${directory} holds the data of a node; restore into an empty directory`);
    }
    await rm(draft, { recursive: true, force: true });
    await fillStore(config, draft, fill);
    for (const name of STORE_NAMES) {
      await rename(join(draft, name), join(directory, name));
      await files.syncDirectory(directory);
    }
  } finally {
    await rm(draft, { recursive: true, force: true }).finally(unlock);
  }
}

async function fillStore(config: NodeConfig, directory: string, fill: Fill): Promise<void> {
  const fault = new AbortController();
  const faulted = once(fault.signal, 'abort');
  const opened = await openNodeStore({
    syncsEarly: false,
    directory,
    node: config.nodeId as NodeId,
    files: nodeFileSystem(),
    descriptorsMax: shardDescriptors(config),
    lock: lockDirectory,
    clock: new BackgroundClock(),
    random: Math.random,
    onFault: (error) => fault.abort(error),
    config: {
      segmentBytes: config.storage.segmentBytes,
      freeBytesRefuse: config.freeSpace.produceBytesMin,
      freeBytesStop: config.freeSpace.runBytesMin,
    },
  });
  if (opened.type === 'lost') throw new BackupError(`${directory} can't be used: ${opened.reason}`);
  // After a disk fault, `fill` may never end. The fault also explains a close that fails.
  await Promise.race([fill(opened.store), faulted])
    .finally(() => opened.store.close())
    .finally(() => fault.signal.throwIfAborted());
}

/** Its timers let the process end, also those of a transfer that a disk fault has abandoned. */
class BackgroundClock extends RealClock {
  override after(milliseconds: number, run: () => void): () => void {
    const timer = setTimeout(run, milliseconds).unref();
    return () => clearTimeout(timer);
  }
}
