import type { ByteReader, ByteWriter } from '@seriatim/bytes';

/** No producer has this id. Its fence sets WriterFences.keepsNamed. */
export const KEEP_NAMED = 0;

/**
 * The lowest accepted epoch of each named producer in a partition. Appends of older instances are
 * refused. The replicated state has one of these. The leader has a second one, with the fences that
 * it has proposed and not yet applied. The state never forgets a fence, so it has at most as many
 * as the cluster has producer names.
 */
export class WriterFences {
  readonly #epochs = new Map<number, number>();

  /**
   * True if only named producers, which are those with a fence, displace each other in a group.
   * This is a fence itself, so images and moves carry it together with the others.
   */
  get keepsNamed(): boolean {
    return this.epoch(KEEP_NAMED) > 0;
  }

  /** The lowest accepted epoch of the producer; 0: it is not fenced. */
  epoch(producer: number): number {
    return this.#epochs.size === 0 ? 0 : (this.#epochs.get(producer) ?? 0);
  }

  /** Raises a producer's fence. A lower epoch changes nothing. */
  raise(producer: number, epoch: number): void {
    if (epoch > this.epoch(producer)) this.#epochs.set(producer, epoch);
  }

  /**
   * Removes a fence, unless it is above `epoch`. The leader does this when the replicated state has
   * the fence.
   */
  release(producer: number, epoch: number): void {
    if (this.epoch(producer) <= epoch) this.#epochs.delete(producer);
  }

  /** The epochs as they are now. */
  copy(): WriterFences {
    const copy = new WriterFences();
    for (const [producer, epoch] of this.#epochs) copy.#epochs.set(producer, epoch);
    return copy;
  }

  /** Writes all fences in order of producer id. Yields after each one. */
  *write(writer: ByteWriter): Generator<void> {
    writer.varint(this.#epochs.size);
    // A typed array sorts 100,000 ids in a few milliseconds.
    for (const producer of Float64Array.from(this.#epochs.keys()).sort()) {
      writer.varint(producer);
      writer.varint(this.epoch(producer));
      yield;
    }
  }

  static *read(reader: ByteReader): Generator<void, WriterFences> {
    const fences = new WriterFences();
    for (let left = reader.varint(); left > 0; left--) {
      fences.raise(reader.varint(), reader.varint());
      yield;
    }
    return fences;
  }
}
