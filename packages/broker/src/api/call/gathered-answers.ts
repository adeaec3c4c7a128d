import type { Clock } from '@seriatim/multiraft';
import type { AwaitRepliesResponse, CallAnswer } from '@seriatim/protocol';

/** Bytes of the replies that one stream has not sent yet. Further replies become OVERLOADED. */
export const STREAM_REPLY_BYTES_MAX: number = 8 * 1024 * 1024;
/** A response takes no further answer at this size. */
const RESPONSE_BYTES_MAX = 1024 * 1024;

/** The answers of one stream that it has not sent yet. Those of one turn share a response. */
export class GatheredAnswers {
  readonly #clock: Pick<Clock, 'soon'>;
  readonly #places: number[] = [];
  readonly #answers: CallAnswer[] = [];
  #wake: (() => void) | null = null;

  constructor(clock: Pick<Clock, 'soon'>) {
    this.#clock = clock;
  }

  add(place: number, answer: CallAnswer): void {
    this.#places.push(place);
    this.#answers.push(answer);
    this.interrupt();
  }

  /** Drops all answers. Returns the bytes of their replies. */
  clear(): number {
    this.#places.length = 0;
    return this.#answers.splice(0).reduce((sum, { reply }) => sum + reply.length, 0);
  }

  /** Ends the wait of {@link take} after this turn. */
  interrupt(): void {
    if (this.#wake !== null) this.#clock.soon(this.#wake);
    this.#wake = null;
  }

  /** Waits for an answer. The response is empty only after {@link interrupt}. */
  async take(bytesMax: number): Promise<AwaitRepliesResponse> {
    if (this.#answers.length === 0) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    let [count, bytes] = [0, 0];
    for (const { reply, message, reason = '' } of this.#answers) {
      count++;
      bytes += reply.length + message.length + reason.length;
      if (bytes >= Math.min(bytesMax, RESPONSE_BYTES_MAX)) break;
    }
    return { places: this.#places.splice(0, count), answers: this.#answers.splice(0, count) };
  }
}
