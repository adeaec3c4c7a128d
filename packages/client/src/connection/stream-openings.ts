/** Maximum number of streams that one connection opens at the same time. */
export const OPENINGS_MAX = 64;
const ANSWER_MILLISECONDS = 1_000;

/**
 * Limits how many streams are opened at the same time. After a connection breaks, the client opens
 * all its streams again. Hundreds of openings at once would keep the broker and the client so busy
 * that the new connection would seem dead, and would be closed too.
 */
export class StreamOpenings {
  #opening = 0;
  readonly #waiting: (() => void)[] = [];
  readonly #answerMilliseconds: number;

  /** A stream that gets no answer counts as opened after this time, so that the next can begin. */
  constructor(answerMilliseconds: number = ANSWER_MILLISECONDS) {
    this.#answerMilliseconds = answerMilliseconds;
  }

  /**
   * Calls `open` as soon as the limit allows it. The caller must call `opened` when the stream gets
   * its first answer or ends. Further calls of `opened` do nothing.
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
      const timer = setTimeout(opened, this.#answerMilliseconds);
      timer.unref?.();
      open(opened);
    };
    if (this.#opening < OPENINGS_MAX) begin();
    else this.#waiting.push(begin);
  }
}
