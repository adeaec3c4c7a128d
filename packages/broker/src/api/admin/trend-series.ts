/** Time between two samples. A *slot* is a time since 1970, divided by this. */
export const SLOT_MILLISECONDS = 20_000;
/** One hour. */
export const SLOTS_MAX = 180;

/**
 * - `partitions`: those of the topic, whoever leads them.
 * - `measured`: the partitions that this node has led at the previous sample and at this one.
 * - `stored`, `settled` and `failures` count from the previous sample.
 */
export const FIGURES = ['partitions', 'measured', 'unsettled', 'stored', 'settled', 'failures'] as const;

/** What one node knows of one slot. */
export type TrendSample = Record<(typeof FIGURES)[number], number>;

export const emptySample = (): TrendSample => ({
  partitions: 0,
  measured: 0,
  unsettled: 0,
  stored: 0,
  settled: 0,
  failures: 0,
});

/** A row has its first slot, its last slot, and the figures. */
const [FIRST, LAST, FIGURE] = [0, 1, 2];
const WIDTH = FIGURE + FIGURES.length;
const FIGURE_MAX = 0xffff_ffff;

/**
 * The last hour of one subscription. Adjacent slots with equal figures share a row of 32 bytes, so
 * an idle subscription has only one.
 */
export class TrendSeries {
  #rows = new Uint32Array(0);

  get bytes(): number {
    return this.#rows.byteLength;
  }

  /** `slot` must be later than all earlier ones. */
  add(slot: number, sample: TrendSample): void {
    const figures = FIGURES.map((name) => Math.min(sample[name], FIGURE_MAX));
    const rows = this.#rows;
    const last = rows.length - WIDTH;
    const isRepeat =
      rows[last + LAST] === slot - 1 && figures.every((figure, at) => rows[last + FIGURE + at] === figure);
    if (isRepeat) rows[last + LAST] = slot;
    let start = 0;
    while ((rows[start + LAST] ?? slot) <= slot - SLOTS_MAX) start += WIDTH;
    if (isRepeat && start === 0) return;
    const added = isRepeat ? [] : [slot, slot, ...figures];
    this.#rows = new Uint32Array(rows.length - start + added.length);
    this.#rows.set(rows.subarray(start));
    this.#rows.set(added, rows.length - start);
  }

  /** Adds its samples to `sums`, which has the figures of each slot from `firstSlot` on. */
  addTo(sums: readonly number[][], firstSlot: number): void {
    const rows = this.#rows;
    for (let row = 0; row < rows.length; row += WIDTH) {
      const from = Math.max(0, (rows[row + FIRST] as number) - firstSlot);
      const to = Math.min(sums.length - 1, (rows[row + LAST] as number) - firstSlot);
      for (let slot = from; slot <= to; slot++) {
        const sum = sums[slot] as number[];
        for (let at = 0; at < FIGURES.length; at++)
          sum[at] = (sum[at] as number) + (rows[row + FIGURE + at] as number);
      }
    }
  }
}
