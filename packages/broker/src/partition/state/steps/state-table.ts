import type { ByteReader, ByteWriter } from '@seriatim/bytes';
import { Column } from '@seriatim/storage';
import { invariant } from '../../../runtime/invariant.ts';

/** Where a group's encoded StoredState lies in the log. */
export interface StatePointer {
  readonly index: number;
  readonly start: number;
  /** 0 only for a moved group: this stay has no state, whatever its earlier stays have. */
  readonly length: number;
  readonly checksum: number;
  /** The subscription's generation in which the value was set. */
  readonly generation: number;
}

/** The 32-bit fields of a pointer. */
const STRIDE = 4;

/** The states of one subscription: a pointer of 24 bytes for each row of the partition's groups. */
export class StateTable {
  count = 0;
  bytes = 0;
  #end = 0;
  /** 0: the row has no pointer. */
  #indexes = new Column('f64');
  #fields = new Column('u32');

  get memoryBytes(): number {
    return this.#indexes.memoryBytes + this.#fields.memoryBytes;
  }

  has(row: number): boolean {
    return row >= 0 && row < this.#end && this.#indexes.get(row) > 0;
  }

  get(row: number): StatePointer | undefined {
    if (!this.has(row)) return undefined;
    const fields = this.#fields;
    const at = row * STRIDE;
    return {
      index: this.#indexes.get(row),
      start: fields.get(at),
      length: fields.get(at + 1),
      checksum: fields.get(at + 2),
      generation: fields.get(at + 3),
    };
  }

  set(row: number, { index, start, length, checksum, generation }: StatePointer): void {
    const fields = this.#fields;
    const at = row * STRIDE;
    invariant(row >= 0, 'only a group in memory can have a state');
    if (this.has(row)) this.#uncount(row);
    this.#end = Math.max(this.#end, row + 1);
    this.#indexes.reserve(row + 1);
    this.#indexes.set(row, index);
    fields.reserve(at + STRIDE);
    fields.set(at, start);
    fields.set(at + 1, length);
    fields.set(at + 2, checksum);
    fields.set(at + 3, generation);
    this.count++;
    this.bytes += length;
  }

  delete(row: number): void {
    if (!this.has(row)) return;
    this.#uncount(row);
    this.#indexes.set(row, 0);
    // A column frees the pages that have only zeros.
    for (let field = 0; field < STRIDE; field++) this.#fields.set(row * STRIDE + field, 0);
  }

  #uncount(row: number): void {
    this.count--;
    this.bytes -= this.#fields.get(row * STRIDE + 1);
  }

  /** Calls `take` for each state that lies before the entry `end`. */
  eachBefore(end: number, take: (index: number, length: number, row: number) => void): void {
    for (let row = 0; row < this.#end; row++) {
      const index = this.#indexes.get(row);
      if (index > 0 && index < end) take(index, this.#fields.get(row * STRIDE + 1), row);
    }
  }

  /** Both sides share pages until one changes them. */
  copy(): StateTable {
    const copy = Object.assign(new StateTable(), this);
    copy.#end = this.#end;
    copy.#indexes = this.#indexes.copy();
    copy.#fields = this.#fields.copy();
    return copy;
  }

  /** v pointers, each v row and its five fields as varints. Yields after each. */
  *write(writer: ByteWriter): Generator<void> {
    writer.varint(this.count);
    for (let row = 0; row < this.#end; row++) {
      if (!this.has(row)) continue;
      writer.varint(row).varint(this.#indexes.get(row));
      for (let field = 0; field < STRIDE; field++) writer.varint(this.#fields.get(row * STRIDE + field));
      yield;
    }
  }

  *read(reader: ByteReader): Generator<void> {
    const next = (): number => reader.varint();
    for (let left = next(); left > 0; left--) {
      this.set(next(), {
        index: next(),
        start: next(),
        length: next(),
        checksum: next(),
        generation: next(),
      });
      yield;
    }
  }
}
