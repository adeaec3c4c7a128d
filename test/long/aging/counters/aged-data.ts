/** Makes the data of an old cluster: it backs up a young one, raises its counters, and restores. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { META_SHARD, type NodeId, type ShardId } from '@seriatim/multiraft';
import type { Index, Term } from '@seriatim/raft';
import { encodePiece } from '@seriatim/storage';
import type {
  BackupFile,
  Manifest,
  PartitionCopy,
} from '../../../../packages/broker/src/backup/backup-directory.ts';
import { restoredMeta } from '../../../../packages/broker/src/backup/restored-meta.ts';
import {
  BackupDirectory,
  type BackupSource,
  createBackup,
  loadConfig,
  openBackup,
  readPartition,
  restoreBackup,
} from '../../../../packages/broker/src/internal.ts';
import { readImage, writeImage } from '../../../../packages/broker/src/meta/image.ts';
import type { GroupNumber } from '../../../../packages/broker/src/partition/state/group-key.ts';
import { writeSingleBackup } from '../../../../packages/broker/test/backup/earlier/single-backup.ts';
import type { ProcessCluster } from '../../../support/process-cluster.ts';

/** How far below its boundary each counter starts. The load needs some seconds for that. */
const DISTANCE = { offset: 5_000, index: 200, sequence: 5, metaIndex: 100, producer: 5 };

/**
 * Replaces the data of a running cluster, and leaves its nodes stopped. The partitions of `topic`
 * start below 2^31 and 2^32 in turn, as if retention had removed all their messages. The topic must
 * have no subscription yet. Returns the last sequence of each of its groups.
 */
export async function ageData(processes: ProcessCluster, topic: string): Promise<Map<string, number>> {
  const backup = new BackupDirectory(join(processes.directory, 'backup'));
  const source: BackupSource = (name, request) =>
    processes.cluster.retrying(name, {}, ({ connection, timeoutMilliseconds }) =>
      connection.call(name, request, timeoutMilliseconds),
    );
  await createBackup(source, backup.path);
  await processes.killAll();

  const manifest = (await openBackup(backup.path)).manifest;
  const { meta, shards } = await agedMeta(backup, manifest, topic);
  const partitions = manifest.partitions.filter(({ shard }) => !shards.includes(shard));
  const sequences = new Map<string, number>();
  for (const [at, shard] of shards.entries()) {
    partitions.push(await agedPartition(backup, shard, 2 ** (31 + (at % 2)), sequences));
  }
  writeSingleBackup(backup.path, { ...manifest, meta, partitions });

  const configFile = join(processes.directory, 'restore.json');
  for (const node of processes.nodes) {
    node.wipe();
    writeFileSync(configFile, JSON.stringify(node.settings));
    await restoreBackup(
      backup.path,
      loadConfig({ arguments: ['--config', configFile], environment: {} }),
      [],
    );
  }
  return sequences;
}

/** A restore skips indexes and producer ids, so the backup gets numbers that are lower by that. */
async function agedMeta(
  backup: BackupDirectory,
  manifest: Manifest,
  topic: string,
): Promise<{ meta: BackupFile; shards: ShardId[] }> {
  const image = await backup.read(manifest.meta);
  const restored = restoredMeta(image, { backup: '', nodes: [1 as NodeId], labels: new Map(), topics: [] });
  const reading = readImage(image);
  let result = reading.next();
  while (result.done !== true) result = reading.next();
  const { tables, applied } = result.value;
  tables.next.producer += 2 ** 32 - DISTANCE.producer - restored.tables.next.producer;
  const index = (applied + 2 ** 32 - DISTANCE.metaIndex - restored.index) as Index;
  return {
    meta: await backup.write(META_SHARD, 'image', [...writeImage(tables, index)]),
    shards: [...tables.owners].filter(([, owner]) => owner.topic.name === topic).map(([shard]) => shard),
  };
}

async function agedPartition(
  backup: BackupDirectory,
  shard: ShardId,
  boundary: number,
  sequences: Map<string, number>,
): Promise<PartitionCopy> {
  const { copy, state } = await readPartition(backup, (await openBackup(backup.path)).manifest, shard);
  const index = (boundary - DISTANCE.index) as Index;
  const term = copy.term as Term;
  const sequence = boundary - DISTANCE.sequence;
  state.appliedIndex = index;
  state.firstIndex = index;
  state.nextOffset = boundary - DISTANCE.offset;
  state.lowWatermark = state.nextOffset;
  for (let group = 0 as GroupNumber; group < state.names.size; group++) {
    state.records.advance(group, sequence, state.nextOffset - 1 - group, state.lastTimestamp);
    sequences.set(Buffer.from(state.names.view(group)).toString(), sequence);
  }
  const entry = { index, term, type: 'noop', data: new Uint8Array(0) } as const;
  const piece = encodePiece({ shard, first: index, previousTerm: term }, [{ entry, description: null }], 0);
  const segment = { ...(await backup.write(shard, 'segment', [piece])), last: index };
  const image = await backup.write(shard, 'image', [...state.image()]);
  return { shard, index, term, image, segments: [segment], probe: null };
}
