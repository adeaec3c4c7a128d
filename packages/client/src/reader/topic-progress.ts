import type { DecodedFetchResponse } from '@seriatim/protocol';

/**
 * What a stream does with a response that the node has told it to hold.
 * - `pass`: it hands the response out.
 * - `end`: it ends, because the response was stored after the read began.
 * - `repeat`: it asks again, because a restore or a recovery lies between the two streams.
 * - `fail`: the same, but the other stream has ended, so the read can't be completed.
 */
export type HoldOutcome = 'pass' | 'end' | 'repeat' | 'fail';

type HeldResponse = Pick<DecodedFetchResponse, 'afterPartitions' | 'afterOffsets' | 'history'>;

interface StreamProgress {
  /** The stream has handed out all its messages below this offset. */
  readonly offset: number;
  readonly history: string | undefined;
}

/** How far the streams of one topic's read are. A moved group waits for its earlier partitions. */
export class TopicProgress {
  /** The read never gets to this partition, or to a higher one. */
  readonly #partitionsEnd: number;
  readonly #streams = new Map<number, StreamProgress>();
  readonly #ended = new Set<number>();
  /** Each held stream, as the function that checks its response again. */
  readonly #held = new Set<() => void>();
  #isClosed = false;

  constructor(partitionsEnd: number) {
    this.#partitionsEnd = partitionsEnd;
  }

  advance(partition: number, progress: StreamProgress): void {
    this.#streams.set(partition, progress);
    this.#checkHeld();
  }

  end(partition: number): void {
    this.#ended.add(partition);
    this.#checkHeld();
  }

  /** Ends all held streams. */
  close(): void {
    this.#isClosed = true;
    this.#checkHeld();
  }

  hold(response: HeldResponse): Promise<HoldOutcome> {
    return new Promise((resolve) => {
      const check = (): void => {
        const outcome = this.#outcomeOf(response);
        if (outcome === null) return;
        this.#held.delete(check);
        resolve(outcome);
      };
      this.#held.add(check);
      check();
    });
  }

  #checkHeld(): void {
    for (const check of this.#held) check();
  }

  /** Null: the response must wait. */
  #outcomeOf({ afterPartitions = [], afterOffsets = [], history }: HeldResponse): HoldOutcome | null {
    if (this.#isClosed) return 'end';
    let outcome: HoldOutcome | null = 'pass';
    for (const [at, partition] of afterPartitions.entries()) {
      const other = this.#streams.get(partition);
      if (other !== undefined && other.offset >= (afterOffsets[at] as number)) continue;
      const hasEnded = partition >= this.#partitionsEnd || this.#ended.has(partition);
      if (other !== undefined && other.history !== history) return hasEnded ? 'fail' : 'repeat';
      if (hasEnded) return 'end';
      outcome = null;
    }
    return outcome;
  }
}
