/** Copies all shards of a cluster up to one cut. */
import { META_SHARD, type ShardId } from '@seriatim/multiraft';
import type { ShardPosition, TakeCutResponse } from '@seriatim/protocol';
import type { TopicRecord } from '../meta/model.ts';
import type { MetaState } from '../meta/state.ts';
import {
  type BackupDirectory,
  BackupError,
  type Manifest,
  OtherHistory,
  type PartitionCopy,
} from './backup-directory.ts';
import { readMeta } from './catalog.ts';
import { shardNames } from './cut.ts';
import type { BackupSource, ShardCopier } from './shard-copier.ts';
import { withoutTopics } from './without-topics.ts';

/** Cuts that one run may take. It needs another if retention or a deletion overtakes it. */
const CUTS_MAX = 10;
/**
 * In this many cuts, a deletion that overtakes the run leads to a new cut: an application may have
 * moved the topic's messages elsewhere after the old one. Later cuts leave such a topic out.
 */
const EXACT_CUTS_MAX = 4;

/** What a copy needs. */
export interface CopyPorts {
  readonly source: BackupSource;
  readonly directory: BackupDirectory;
  readonly copier: ShardCopier;
  readonly onPartition: (name: string) => void;
}

/** A backup whose files are written, but which is not committed. */
export interface ClusterCopy {
  readonly manifest: Manifest;
  /** The moment of the cut on this machine's clock. */
  readonly commandTimeMs: number;
  readonly topics: readonly TopicRecord[];
  readonly deletedTopics: readonly string[];
}

/**
 * Continues `earlier`, or rejects with {@link OtherHistory}. `current` is a meta state that the
 * copier has just read; this function changes it.
 */
export async function copyCluster(
  { source, directory, copier, onPartition }: CopyPorts,
  current: MetaState,
  earlier: Manifest | null,
): Promise<ClusterCopy> {
  const copies = new Map(earlier?.partitions.map((copy) => [copy.shard, copy]));
  const requireSameHistory = await historyCheck(directory, earlier, copier.damage);
  const run = { copier, copies, onPartition, requireSameHistory };
  let missed = '';
  for (let cuts = 0; cuts < CUTS_MAX; cuts++) {
    // The image comes first, so that it is not newer than the cut.
    const whole = cuts === 0 ? current : await copier.meta();
    const cut = await source('TakeCut', {});
    const commandTimeMs = Date.now();
    const { clusterId, timeMs } = cut;
    const pass = await copyToCut(run, whole, cut, cuts < EXACT_CUTS_MAX);
    if (pass.type === 'missed') {
      missed = pass.name;
      continue;
    }
    const state = withoutTopics(whole, [...pass.deleted, ...pass.unfinished]);
    const meta = await directory.write(META_SHARD, 'image', [...state.image()]);
    const partitions = [...copies.values()]
      .filter(({ shard }) => state.shardOwner(shard) !== undefined)
      .sort((a, b) => a.shard - b.shard);
    const { history, appliedIndex, nextShard } = state;
    const metaPosition = { history, appliedIndex, nextShard };
    const manifest = { clusterId, timeMs, meta, metaPosition, partitions };
    const deletedTopics = pass.deleted.map(({ name }) => name);
    return { manifest, commandTimeMs, topics: state.topics(), deletedTopics };
  }
  throw new BackupError(
    `the cluster changed too fast in ${CUTS_MAX} attempts, last in ${missed}; raise the retention, stop deleting topics, or use a faster link or disk`,
  );
}

/**
 * Returns a function that throws unless a meta state continues that of the earlier backup. It finds
 * a recovery or a restore also after retention has removed the entries that would show it. If the
 * earlier meta image is damaged, it adds that to `damage`.
 */
async function historyCheck(
  directory: BackupDirectory,
  earlier: Manifest | null,
  damage: string[],
): Promise<(state: MetaState) => void> {
  if (earlier === null) return () => {};
  const problem = await directory.findDamage(earlier.meta);
  if (problem !== null && earlier.metaPosition === undefined) {
    throw new BackupError(
      `${problem}. Only that file tells whether the cluster still has the history of this backup; keep the backup, and use another directory`,
    );
  }
  if (problem !== null) damage.push(problem);
  const before = earlier.metaPosition ?? (await readMeta(directory, earlier));
  return ({ clusterId, history, appliedIndex, nextShard }) => {
    if (clusterId !== earlier.clusterId) throw new OtherHistory('the cluster was replaced');
    if (history !== before.history) throw new OtherHistory('the cluster was recovered or restored');
    if (appliedIndex < before.appliedIndex || nextShard < before.nextShard) {
      throw new OtherHistory('the cluster has gone back to an older state');
    }
  };
}

interface Run {
  readonly copier: ShardCopier;
  /** The newest copy of each partition. */
  readonly copies: Map<ShardId, PartitionCopy>;
  readonly onPartition: (name: string) => void;
  readonly requireSameHistory: (state: MetaState) => void;
}

type Pass =
  | { readonly type: 'missed'; readonly name: string }
  | {
      readonly type: 'complete';
      /** Topics that were deleted after the cut, before they were copied. */
      readonly deleted: readonly TopicRecord[];
      /** Topics whose creation was under way at the cut. They have no messages. */
      readonly unfinished: readonly TopicRecord[];
    };

/** Brings the meta state and the copies to the cut. With `isExact`, a deletion misses the cut. */
async function copyToCut(run: Run, state: MetaState, cut: TakeCutResponse, isExact: boolean): Promise<Pass> {
  const positions = new Map(cut.positions.map((position) => [position.shard, position]));
  const hasMeta = await run.copier.advanceMeta(state, positions.get(META_SHARD)?.index ?? 0);
  if (!hasMeta) return { type: 'missed', name: 'the meta shard' };
  run.requireSameHistory(state);
  const deleted: TopicRecord[] = [];
  const unfinished: TopicRecord[] = [];
  let missed: string | undefined;
  // The youngest topics come first, because temporary topics are among them.
  const firstShard = ({ partitions }: TopicRecord): number => partitions[0]?.shard ?? 0;
  for (const topic of state.placedTopics().toSorted((a, b) => firstShard(b) - firstShard(a))) {
    if (!topic.ready && topic.partitions.some(({ shard }) => !positions.has(shard))) {
      unfinished.push(topic);
      continue;
    }
    try {
      const behind = await copyTopic(run, topic, positions);
      missed ??= behind[0];
    } catch (error) {
      if ((error as { readonly code?: string }).code !== 'UNKNOWN_PARTITION') throw error;
      deleted.push(topic);
    }
  }
  const leftOut = [...deleted, ...unfinished];
  const needed =
    (isExact ? deleted[0] : undefined) ?? leftOut.find((topic) => isEmittedTo(state, topic, leftOut));
  if (needed !== undefined) missed ??= `topic "${needed.name}"`;
  return missed === undefined ? { type: 'complete', deleted, unfinished } : { type: 'missed', name: missed };
}

/** True if a subscription of a topic that stays emits to this topic. */
function isEmittedTo(state: MetaState, target: TopicRecord, leftOut: readonly TopicRecord[]): boolean {
  const staying = state.topics().filter(({ id }) => !leftOut.some((topic) => topic.id === id));
  return staying.some(({ id }) =>
    state.subscriptions(id).some(({ emitsTo }) => emitsTo?.includes(target.id)),
  );
}

/**
 * Returns the names of the partitions that missed the cut. Rejects with UNKNOWN_PARTITION if the
 * topic was deleted.
 */
async function copyTopic(
  { copier, copies, onPartition }: Run,
  topic: TopicRecord,
  positions: ReadonlyMap<number, ShardPosition>,
): Promise<readonly string[]> {
  const missed: string[] = [];
  for (const [shard, name] of shardNames([topic])) {
    if (shard === META_SHARD) continue;
    onPartition(name);
    const position = positions.get(shard);
    const copy = position && (await copier.partition(position, copies.get(shard)));
    if (copy) copies.set(shard, copy);
    if (!copy || copy.index !== position?.index) missed.push(name);
  }
  return missed;
}
