import type { IdTable } from '../../state/ids/id-table.ts';

/** Offsets that are a multiple of this apart share a bit. The bits take 8 MiB. */
const BITS = 2 ** 26;

/** The offsets of the messages that end a send with a live id, as they were at its creation. */
export class IdOffsets {
  readonly #words = new Int32Array(BITS / 32);

  constructor(ids: Pick<IdTable, 'eachLastOffset'>) {
    ids.eachLastOffset((offset) => {
      const bit = offset % BITS;
      this.#words[bit >>> 5] = (this.#words[bit >>> 5] as number) | (1 << (bit & 31));
    });
  }

  /** It errs towards true, and rarely. */
  has(offset: number): boolean {
    const bit = offset % BITS;
    return ((this.#words[bit >>> 5] as number) & (1 << (bit & 31))) !== 0;
  }
}
