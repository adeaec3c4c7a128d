const STREAM_BYTES_MAX: number = 32 * 1024 * 1024;
const NODE_BYTES_MAX: number = 256 * 1024 * 1024;

/** The memory that the open tasks and unanswered steps of all streams of a node keep. */
export class TaskMemory {
  bytes = 0;
  readonly #streams: { readonly size: number };

  constructor(streams: { readonly size: number }) {
    this.#streams = streams;
  }

  /** The bytes that a stream can have, even if the node is at its limit. */
  get share(): number {
    return Math.min(STREAM_BYTES_MAX, NODE_BYTES_MAX / this.#streams.size);
  }

  /** True if a stream with this many bytes gets no further task. */
  isFull(streamBytes: number): boolean {
    return streamBytes >= (this.bytes < NODE_BYTES_MAX ? STREAM_BYTES_MAX : this.share);
  }
}
