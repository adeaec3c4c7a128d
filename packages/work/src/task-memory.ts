const STREAM_BYTES_MAX: number = 32 * 1024 * 1024;
const NODE_BYTES_MAX: number = 256 * 1024 * 1024;

/** The memory that the open tasks and unanswered steps of all streams of a node keep. */
export class TaskMemory {
  bytes = 0;
  #bytesMax = NODE_BYTES_MAX;
  readonly #streams: { readonly size: number };

  constructor(streams: { readonly size: number }) {
    this.#streams = streams;
  }

  /** Sets what the node's memory budget allows for all streams. */
  limit(bytesMax: number): void {
    this.#bytesMax = Math.min(bytesMax, NODE_BYTES_MAX);
  }

  /** The bytes that a stream can have, even if the node is at its limit. */
  get share(): number {
    return Math.min(STREAM_BYTES_MAX, this.#bytesMax / this.#streams.size);
  }

  /** True if a stream with this many bytes gets no further task. */
  isFull(streamBytes: number): boolean {
    return streamBytes >= (this.bytes < this.#bytesMax ? STREAM_BYTES_MAX : this.share);
  }
}
