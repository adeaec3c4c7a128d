import { randomUUID } from 'node:crypto';
import { META_SHARD, type ShardId } from '@seriatim/multiraft';
import type { BackupMethod, ShardPosition, SmallCalls } from '@seriatim/protocol';
import { decodePiece } from '@seriatim/storage';
import { MetaState } from '../meta/state.ts';
import { PartitionState } from '../partition/state/partition-state.ts';
import {
  BackupDamage,
  type BackupDirectory,
  BackupError,
  type BackupFile,
  type BackupSegment,
  OtherHistory,
  type PartitionCopy,
  sha256,
} from './backup-directory.ts';
import { collectPages } from './image-pages.ts';

/** A segment of a backup ends at this size, and at the end of a run. */
const SEGMENT_BYTES = 16 * 1024 * 1024;
/** A partition is copied again if it has this many segments, and they are small on average. */
const SMALL_SEGMENTS_MAX = 4_096;
const SMALL_SEGMENT_BYTES = 256 * 1024;
/** How often an image is begun again because its leader has changed. */
const IMAGE_ATTEMPTS_MAX = 5;

/** Calls the cluster, with retries. Rejects with an error that has the `code` of the refusal. */
export type BackupSource = <Name extends BackupMethod>(
  name: Name,
  request: SmallCalls[Name][0],
) => Promise<SmallCalls[Name][1]>;

/** How far the log of a partition is copied. */
type CopiedLog = Omit<PartitionCopy, 'image'>;

/**
 * Copies shards. It applies their entries as a replica does. So it has their states at exactly the
 * cut, and the nodes need not keep anything for it.
 */
export class ShardCopier {
  /** Bytes of entries and images that came from the cluster. */
  transferredBytes = 0;
  /** Damage in the earlier backup that made this run copy something again. */
  readonly damage: string[] = [];
  readonly #source: BackupSource;
  readonly #directory: BackupDirectory;
  #hasCompacted = false;

  constructor(source: BackupSource, directory: BackupDirectory) {
    this.#source = source;
    this.#directory = directory;
  }

  /** For `catch`: adds a {@link BackupDamage} to `damage`, and passes other errors on. */
  readonly noteDamage = (error: unknown): null => {
    if (!(error instanceof BackupDamage)) throw error;
    this.damage.push(error.message);
    return null;
  };

  /** The meta state as it is now. */
  async meta(): Promise<MetaState> {
    const state = new MetaState();
    state.restore(await this.#image(META_SHARD));
    return state;
  }

  /** Brings the meta state to `index`. Returns false if the leader lacks the entries for that. */
  async advanceMeta(state: MetaState, index: number): Promise<boolean> {
    while (state.appliedIndex < index) {
      const piece = await this.#read(META_SHARD, state.appliedIndex + 1, index);
      if (piece === null) return false;
      state.apply(piece.entries);
    }
    return state.appliedIndex === index;
  }

  /**
   * Copies a partition up to `position`, and continues `earlier` if it can. If retention has
   * removed entries, the copy begins with a new image and may end after `position`. Returns null if
   * retention overtook that copy too.
   */
  async partition(
    position: ShardPosition,
    earlier: PartitionCopy | undefined,
  ): Promise<PartitionCopy | null> {
    const shard = position.shard as ShardId;
    const state = new PartitionState({ tailBytesMax: 0 });
    const empty: CopiedLog = { shard, index: 0, term: 0, segments: [], probe: null };
    const continues = earlier !== undefined && (await this.#continues(earlier, position));
    if (continues && earlier.index === position.index) return earlier;
    const appends = continues && !this.#beginCompaction(earlier);
    const start = appends ? await this.#directory.read(earlier.image).catch(this.noteDamage) : null;
    if (start !== null) state.restore(start);
    let log = await this.#extend(appends && start !== null ? earlier : empty, state, position.index);
    if (log === null) {
      state.restore(await this.#image(shard));
      const index = Math.max(0, state.firstIndex - 1);
      log = await this.#extend({ ...empty, index }, state, state.appliedIndex);
    }
    if (log === null) return null;
    const image = await this.#directory.write(shard, 'image', [...state.image()]);
    return { ...log, image, segments: log.segments.filter(({ last }) => last >= state.firstIndex) };
  }

  /**
   * True if the partition is to be copied again, into large segments. A run takes only one, so that
   * it stays short.
   */
  #beginCompaction(copy: PartitionCopy): boolean {
    if (this.#hasCompacted) return false;
    this.#hasCompacted = isFragmented(copy);
    return this.#hasCompacted;
  }

  /**
   * True if a copy is sound, and its log is the beginning of the cluster's. Throws if the cluster
   * lacks entries of the copy, or has others at the same indexes.
   */
  async #continues(copy: PartitionCopy, { index, term }: ShardPosition): Promise<boolean> {
    const { shard, image, segments, probe } = copy;
    const differs = () => new OtherHistory(`the log of shard ${shard} does not continue the copy`);
    if (copy.index > index || (copy.index === index && copy.term !== term)) throw differs();
    if (probe === null) return false;
    const entry = (await this.#read(shard, probe.index, probe.index))?.entries[0];
    if (entry === undefined) return false;
    if (sha256(entry.data) !== probe.hash) throw differs();
    let isSound = await this.#isSound(image);
    for (const [at, segment] of segments.entries()) {
      if (await this.#isSound(segment)) continue;
      if (!(await this.#rewrite(shard, segments[at - 1]?.last ?? 0, segment))) isSound = false;
    }
    return isSound;
  }

  async #isSound(file: BackupFile): Promise<boolean> {
    const damage = await this.#directory.findDamage(file);
    if (damage !== null) this.damage.push(damage);
    return damage === null;
  }

  /**
   * Copies a segment that begins after entry `previous` again, which also repairs the older backups
   * that share it. False: the cluster no longer gives the same bytes.
   */
  async #rewrite(shard: ShardId, previous: number, segment: BackupSegment): Promise<boolean> {
    const pieces: Uint8Array[] = [];
    for (let index = previous, bytes = 0; index < segment.last; ) {
      const piece = await this.#read(shard, index + 1, segment.last);
      if (piece === null || bytes > segment.bytes) return false;
      pieces.push(piece.bytes);
      bytes += piece.bytes.length;
      index += piece.entries.length;
    }
    return (await this.#directory.write(shard, 'segment', pieces)).name === segment.name;
  }

  /** Adds the entries up to `end`, and applies those that `state` lacks. Null: some are gone. */
  async #extend(log: CopiedLog, state: PartitionState, end: number): Promise<CopiedLog | null> {
    const { shard } = log;
    const segments = [...log.segments];
    let { index, term, probe } = log;
    const pieces: Uint8Array[] = [];
    while (index < end) {
      const piece = await this.#read(shard, index + 1, end);
      if (piece === null || (term > 0 && piece.previousTerm !== term)) return null;
      const { bytes, entries } = piece;
      state.apply(entries.filter((entry) => entry.index > state.appliedIndex));
      index += entries.length;
      term = entries.at(-1)?.term ?? term;
      state.release(index);
      const command = entries.findLast(({ type }) => type === 'command');
      if (command !== undefined) probe = { index: command.index, hash: sha256(command.data) };
      pieces.push(bytes);
      if (index < end && pieces.reduce((sum, { length }) => sum + length, 0) < SEGMENT_BYTES) continue;
      segments.push({ ...(await this.#directory.write(shard, 'segment', pieces.splice(0))), last: index });
    }
    return { shard, index, term, segments, probe };
  }

  async #read(shard: ShardId, firstIndex: number, lastIndex: number) {
    const { piece: bytes } = await this.#source('ReadShardLog', { shard, firstIndex, lastIndex });
    this.transferredBytes += bytes.length;
    if (bytes.length === 0) return null;
    const { head, records } = decodePiece(bytes, shard);
    return { bytes, previousTerm: head.previousTerm, entries: records.map(({ entry }) => entry) };
  }

  async #image(shard: ShardId): Promise<Uint8Array[]> {
    for (let attempt = 0; attempt < IMAGE_ATTEMPTS_MAX; attempt++) {
      const reader = randomUUID();
      const image = await collectPages(async (page) => {
        const answer = await this.#source('ReadShardImage', { shard, reader, page });
        this.transferredBytes += answer.page.length;
        return answer.page;
      });
      if (image !== null) return image;
    }
    throw new BackupError(
      `the leader of shard ${shard} changed ${IMAGE_ATTEMPTS_MAX} times; try again later`,
    );
  }
}

/** Each run adds a segment, so with a long retention the manifests would grow with every run. */
function isFragmented({ segments }: PartitionCopy): boolean {
  const total = segments.reduce((sum, { bytes }) => sum + bytes, 0);
  return segments.length >= SMALL_SEGMENTS_MAX && total < segments.length * SMALL_SEGMENT_BYTES;
}
