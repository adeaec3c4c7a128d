import type { ShardId } from '@seriatim/multiraft';

/**
 * Reads of groups that this node has under way at one other node. A fail-over wakes all readers of
 * a partition, and they must leave calls for the sends.
 */
export const GROUP_READS_MAX = 256;
/** The same for one partition. If it stalls, it leaves calls for the other partitions. */
export const PARTITION_READS_MAX = 64;

interface Line {
  running: number;
  /** Each callback starts a read. */
  readonly waiting: Set<() => void>;
}

/** The reads of groups at one other node. Reads beyond a limit wait in their partition's line. */
export class ReadLines {
  readonly #lines = new Map<ShardId, Line>();
  /** The lines with waiting reads. The one that was served last is at the end. */
  readonly #queued = new Set<Line>();
  #running = 0;

  /** Runs the read in its turn. Null: `signal` aborted before that. */
  async run<Answer>(
    shard: ShardId,
    read: () => Promise<Answer>,
    signal: AbortSignal,
  ): Promise<Answer | null> {
    if (signal.aborted) return null;
    const line = this.#lines.get(shard) ?? { running: 0, waiting: new Set() };
    this.#lines.set(shard, line);
    const hasRoom = this.#running < GROUP_READS_MAX && line.running < PARTITION_READS_MAX;
    if (hasRoom) this.#count(line, 1);
    const hasTurn = hasRoom || (await this.#wait(line, signal));
    try {
      return hasTurn ? await read() : null;
    } finally {
      if (hasTurn) {
        this.#count(line, -1);
        this.#startNext();
      }
      const isUnused = line.running === 0 && line.waiting.size === 0;
      if (isUnused && this.#lines.get(shard) === line) this.#lines.delete(shard);
    }
  }

  /** True: the read counts as running. False: `signal` aborted. */
  #wait(line: Line, signal: AbortSignal): Promise<boolean> {
    return new Promise((resolve) => {
      const leave = (hasTurn: boolean): void => {
        signal.removeEventListener('abort', abort);
        line.waiting.delete(start);
        if (line.waiting.size === 0) this.#queued.delete(line);
        resolve(hasTurn);
      };
      const start = (): void => leave(true);
      const abort = (): void => leave(false);
      signal.addEventListener('abort', abort);
      line.waiting.add(start);
      this.#queued.add(line);
    });
  }

  /** Serves the line with the fewest running reads, so stalled ones don't gather all calls. */
  #startNext(): void {
    let next: Line | undefined;
    for (const line of this.#queued) {
      if (line.running < (next?.running ?? PARTITION_READS_MAX)) next = line;
      if (line.running === 0) break;
    }
    if (next === undefined) return;
    this.#queued.delete(next);
    this.#queued.add(next);
    this.#count(next, 1);
    const [start] = next.waiting;
    start?.();
  }

  #count(line: Line, change: 1 | -1): void {
    line.running += change;
    this.#running += change;
  }
}
