import type { Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { type ConfirmWaiting, clientLeft } from '../contracts/confirm-waiting.ts';

const LOOK_MILLISECONDS = 250;
/** A look that comes this late shows a pause of the process. */
const PAUSE_MILLISECONDS_MIN = 1_000;
/** For this long after a pause, the node may still read requests that have waited for it. */
const BACKLOG_MILLISECONDS = 2_000;

/**
 * Drops the requests whose clients have left during a pause of this node. HTTP/1.1 has no ping, so
 * the only sign is a closed connection. That counts only after a pause, because a client may send
 * a request and leave without its answer.
 */
export class HttpPresence {
  readonly #looks = setInterval(() => this.#look(), LOOK_MILLISECONDS).unref();
  #lookedAt = performance.now();
  #resumedAt = Number.NEGATIVE_INFINITY;

  /** For a request that has just arrived. Read its body before you call the result. */
  confirmationOf(socket: Socket): ConfirmWaiting {
    const arrivedAt = performance.now();
    return async () => {
      this.#look();
      if (this.#resumedAt + BACKLOG_MILLISECONDS < arrivedAt) return;
      // The system reports the end of a connection one poll after its last bytes.
      await nextTurn();
      await nextTurn();
      if (socket.destroyed || socket.readableEnded) throw clientLeft();
    };
  }

  stop(): void {
    clearInterval(this.#looks);
  }

  #look(): void {
    const now = performance.now();
    if (now - this.#lookedAt >= LOOK_MILLISECONDS + PAUSE_MILLISECONDS_MIN) this.#resumedAt = now;
    this.#lookedAt = now;
  }
}
