/** Reads a partition from a backup, with the same checks for `verify` and for `restore`. */
import type { ShardId } from '@seriatim/multiraft';
import { decodePiece, type RecordPiece } from '@seriatim/storage';
import { PartitionState } from '../partition/state/partition-state.ts';
import { type BackupDirectory, BackupError, type Manifest, type PartitionCopy } from './backup-directory.ts';

/** A partition of a backup. */
export interface PartitionReading {
  readonly copy: PartitionCopy;
  readonly state: PartitionState;
  /** Its entries with their descriptions. Throws unless they are all that the state needs. */
  readonly pieces: AsyncIterable<RecordPiece>;
}

export async function readPartition(
  directory: BackupDirectory,
  { partitions }: Manifest,
  shard: ShardId,
): Promise<PartitionReading> {
  const copy = partitions.find((one) => one.shard === shard);
  if (copy === undefined) throw new BackupError(`the manifest lacks shard ${shard}`);
  const state = new PartitionState({ tailBytesMax: 0 });
  state.restore(await directory.read(copy.image));
  if (state.appliedIndex !== copy.index) {
    throw new BackupError(`the image of shard ${shard} is at entry ${state.appliedIndex}, not ${copy.index}`);
  }
  return { copy, state, pieces: piecesOf(directory, copy, state) };
}

async function* piecesOf(
  directory: BackupDirectory,
  { shard, segments, index, term }: PartitionCopy,
  state: PartitionState,
): AsyncGenerator<RecordPiece> {
  let last: { readonly index: number; readonly term: number } | undefined;
  const needed = (): number => (last === undefined ? Math.max(1, state.firstIndex) : last.index + 1);
  const gap = () => new BackupError(`the segments of shard ${shard} lack entry ${needed()}`);
  for (const segment of segments) {
    for (const bytes of await directory.read(segment)) {
      const piece = decodePiece(bytes, shard);
      const { first, previousTerm } = piece.head;
      if (last === undefined ? first > needed() : first !== needed() || previousTerm !== last.term)
        throw gap();
      last = piece.records.at(-1)?.entry;
      yield {
        ...piece,
        records: piece.records.map(({ entry }) => ({ entry, description: state.describe(entry) })),
      };
    }
  }
  if (last?.index !== index || last.term !== term) throw gap();
}
