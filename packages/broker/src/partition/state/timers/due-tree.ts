export const NEVER: number = Number.POSITIVE_INFINITY;

/**
 * Holds one time for each row, and finds the earliest. It is a binary tree in one array: the second
 * half has the rows, and node `n` has the lower time of the nodes `2n` and `2n + 1`.
 */
export class DueTree {
  #nodes = new Float64Array(2).fill(NEVER);

  get first(): number {
    return this.#nodes[1] as number;
  }

  /** No row from this one on has a time. */
  get end(): number {
    return this.#nodes.length >> 1;
  }

  get memoryBytes(): number {
    return this.#nodes.byteLength;
  }

  get(row: number): number {
    return this.#nodes[(this.#nodes.length >> 1) + row] ?? NEVER;
  }

  set(row: number, time: number): void {
    while (row >= this.#nodes.length / 2) this.#grow();
    const nodes = this.#nodes;
    let node = (nodes.length >> 1) + row;
    for (let lower = time; node > 0 && nodes[node] !== lower; node >>= 1) {
      nodes[node] = lower;
      lower = Math.min(lower, nodes[node ^ 1] as number);
    }
  }

  /** Yields the rows with a time up to `until`, earliest first. Call nothing else meanwhile. */
  *rows(until: number): Generator<number> {
    const half = this.#nodes.length >> 1;
    const taken = new Map<number, number>();
    try {
      for (let time = this.first; time <= until && time !== NEVER; time = this.first) {
        let node = 1;
        while (node < half) node = this.#nodes[2 * node] === time ? 2 * node : 2 * node + 1;
        taken.set(node - half, time);
        this.set(node - half, NEVER);
        yield node - half;
      }
    } finally {
      for (const [row, time] of taken) this.set(row, time);
    }
  }

  /** The tree becomes the left half of a new one. */
  #grow(): void {
    const old = this.#nodes;
    this.#nodes = new Float64Array(2 * old.length).fill(NEVER);
    this.#nodes[1] = old[1] as number;
    for (let level = 1; level < old.length; level *= 2)
      this.#nodes.set(old.subarray(level, 2 * level), 2 * level);
  }
}
