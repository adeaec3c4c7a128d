import { Buffer } from 'node:buffer';
import { ByteWriter } from './byte-writer.ts';

/** Numbers are written into slabs, which are never reused. They double up to this size. */
const SLAB_BYTES_MAX = 16 * 1024;
/** Each replica has a writer, and an idle one writes almost nothing. */
const SLAB_BYTES_MIN = 512;
/** Bytes up to this length are copied: a part of its own costs more than the copy. */
const COPIED_BYTES_MAX = 2_048;

/**
 * Writes a list of parts, so that large entries reach a socket or a file without a copy. The
 * receiver may hold the parts for long, because they never change. The rest of a slab serves the
 * next list.
 */
export class PartsWriter extends ByteWriter {
  #parts: Uint8Array[] = [];
  #partBytes = 0;
  /** Where the part that is being written begins in the slab. */
  #start = 0;

  constructor() {
    super(0);
  }

  /** Bytes since the last {@link take}. */
  get totalBytes(): number {
    return this.#partBytes + this.length - this.#start;
  }

  /** Long bytes are not copied and must not change. */
  override raw(from: Uint8Array): this {
    if (from.length <= COPIED_BYTES_MAX) return super.raw(from);
    this.#cut();
    this.#add(from);
    return this;
  }

  /** Returns the parts written so far and begins a new list. */
  take(): readonly Uint8Array[] {
    this.#cut();
    const parts = this.#parts;
    this.#parts = [];
    this.#partBytes = 0;
    return parts;
  }

  protected override grow(count: number): void {
    this.#cut();
    const doubled = Math.min(2 * this.bytes.length, SLAB_BYTES_MAX);
    this.bytes = Buffer.allocUnsafeSlow(Math.max(SLAB_BYTES_MIN, doubled, count));
    this.length = 0;
    this.#start = 0;
  }

  #cut(): void {
    if (this.length > this.#start) this.#add(this.view(this.#start));
    this.#start = this.length;
  }

  #add(part: Uint8Array): void {
    this.#parts.push(part);
    this.#partBytes += part.length;
  }
}
