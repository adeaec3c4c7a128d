import type { ImageWriter, ShardId } from '@seriatim/multiraft';
import type { ReplicaId, SnapshotMeta } from '@seriatim/raft';
import type { NodeStoreParts } from './node-store.ts';
import { Serial } from './runtime/serial.ts';
import { beside, IncomingRecords } from './segments/incoming-records.ts';
import { endOffset } from './segments/record-lookup.ts';
import { removeSegmentDirectory } from './segments/segment-recovery.ts';
import type { ShardSegments } from './segments/shard-segments.ts';

interface Received {
  readonly records: IncomingRecords;
  readonly segments: ShardSegments;
}

/**
 * Stores images from other nodes, and owns their records until the image is installed. The records
 * of an interrupted transfer stay until the next transfer takes them over, the shard's own log
 * reaches their image, or the shard is removed.
 */
export class IncomingImages {
  readonly #parts: NodeStoreParts;
  readonly #complete = new Map<ShardId, Received>();
  readonly #removals: Serial;

  constructor(parts: NodeStoreParts) {
    this.#parts = parts;
    this.#removals = new Serial(parts.fault);
  }

  /** Begins a transfer. A shard has one at a time. */
  receive(shard: ShardId, replica: ReplicaId, meta: SnapshotMeta): ImageWriter {
    const { images, segmentOptions, shards, interrupted, fault } = this.#parts;
    const writer = images.write({ shard, replica, meta });
    const disk = new Serial(fault);
    const own = (): ShardSegments | undefined => shards.get(shard)?.segments;
    const used = [own(), this.#complete.get(shard)?.segments].map((kept) => kept?.options.directory);
    const options = beside(segmentOptions(shard, meta.index), used);
    const records = new IncomingRecords(options, meta, own);
    const earlier = interrupted.get(shard);
    interrupted.delete(shard);
    const takenOver = this.settled().then(() => earlier && records.takeOver(earlier));
    let isComplete = false;
    return {
      add: (chunk) => disk.run(() => writer.add(chunk)),
      addRecords: (piece) => takenOver.then(() => records.add(piece)),
      lastRecord: () => takenOver.then(() => records.last),
      complete: async () => {
        await takenOver;
        const segments = await records.seal();
        const footer = { first: segments.first, endOffset: endOffset(segments) };
        await disk.run(async () => images.adopt(await writer.complete(footer)));
        await this.discard(shard);
        this.#complete.set(shard, { records, segments });
        isComplete = true;
      },
      abort: async () => {
        if (isComplete) return;
        await takenOver;
        await records.suspend();
        await disk.run(() => writer.abort());
        interrupted.set(shard, { directory: options.directory, base: meta.index });
        this.review(shard);
        await this.settled();
      },
    };
  }

  /** Hands over the records of a complete image. */
  take(shard: ShardId): Received | undefined {
    const received = this.#complete.get(shard);
    this.#complete.delete(shard);
    return received;
  }

  /** Removes the records of a complete image that is not needed any more. */
  async discard(shard: ShardId): Promise<void> {
    await this.take(shard)?.records.discard();
  }

  /** Begins to remove the records of an interrupted transfer, unless the shard still lacks them. */
  review(shard: ShardId): void {
    const { interrupted, shards, segmentOptions } = this.#parts;
    const transfer = interrupted.get(shard);
    if (transfer === undefined) return;
    const own = shards.get(shard)?.segments;
    if (own !== undefined && own.next <= transfer.base) return;
    interrupted.delete(shard);
    void this.#removals.run(() => removeSegmentDirectory(segmentOptions(shard).files, transfer.directory));
  }

  /** Resolves when the removals that have begun are over. */
  settled(): Promise<void> {
    return this.#removals.settled();
  }
}
