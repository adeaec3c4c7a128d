/** Maximum number of streams that one connection opens at the same time. */
export const OPENINGS_MAX = 64;
/** A stream without an answer keeps the others waiting for this long, milliseconds. */
const ANSWER_MILLISECONDS = 1_000;

/**
 * Lets streams be opened a few at a time. When a connection breaks, all its streams are opened
 * again. Hundreds at once would keep broker and client busy for so long that the next connection
 * misses its keepalive, and breaks too.
 */
export class StreamOpenings {
  #opening = 0;
  readonly #waiting: (() => void)[] = [];

  /**
   * Calls `open` when it is its turn. The caller calls `opened` when the stream was answered or is
   * over; further calls do nothing.
   */
  enter(open: (opened: () => void) => void): void {
    const begin = (): void => {
      this.#opening++;
      let done = false;
      const opened = (): void => {
        if (done) return;
        done = true;
        clearTimeout(timer);
        this.#opening--;
        this.#waiting.shift()?.();
      };
      const timer = setTimeout(opened, ANSWER_MILLISECONDS);
      timer.unref?.();
      open(opened);
    };
    if (this.#opening < OPENINGS_MAX) begin();
    else this.#waiting.push(begin);
  }
}
