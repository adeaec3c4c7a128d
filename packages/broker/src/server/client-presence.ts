import type { Http2Session } from 'node:http2';
import type { Clock } from '@seriatim/multiraft';
import { runningTimeout } from '../runtime/running-timeout.ts';

/** An answered ping counts for this long. The SDK gives up a silent connection after 1.2 s. */
const FRESH_MILLISECONDS = 1_000;
/** The longest wait of a send. On a slow link, the answer to a ping waits behind the upload. */
const SEND_WAIT_MILLISECONDS_MAX = 500;

type Session = Pick<Http2Session, 'ping' | 'destroyed'>;

interface Wait {
  readonly upTo: number;
  wasRenewed: boolean;
  readonly end: (isHeard: boolean) => void;
}

/**
 * Finds out what the client of one connection has cancelled. Its bytes arrive in order. So with the
 * answer to a ping, the node has read each cancellation from before that ping.
 */
export class ClientPresence {
  readonly #session: Session;
  readonly #clock: Clock;
  /** When the last ping left that has been answered. */
  #heardUpTo = Number.NEGATIVE_INFINITY;
  #isAsking = false;
  readonly #waits = new Set<Wait>();
  /** The sends that wait, in their order. One that goes on takes the earlier ones along. */
  readonly #sends: (() => void)[] = [];

  constructor(session: Session, clock: Clock) {
    this.#session = session;
    this.#clock = clock;
  }

  /**
   * Resolves with true when all cancellations up to `time` are read, and all that are a second old.
   * Resolves with false if that takes longer than `milliseconds`.
   */
  async hear(time: number, milliseconds: number): Promise<boolean> {
    const upTo = Math.max(time, this.#clock.now() - FRESH_MILLISECONDS);
    if (this.#heardUpTo >= upTo) return true;
    return new Promise((resolve) => {
      const end = (isHeard: boolean): void => {
        cancel();
        this.#waits.delete(wait);
        resolve(isHeard);
      };
      const wait: Wait = { upTo, wasRenewed: false, end };
      const cancel = runningTimeout(Math.max(0, milliseconds), () => end(false));
      this.#waits.add(wait);
      this.#ask();
    });
  }

  /** Undefined: a send can go on at once. It waits for at most a quarter of its time. */
  beforeSend(deadline: number): Promise<void> | undefined {
    const now = this.#clock.now();
    const age = now - this.#heardUpTo;
    // Ask ahead, so that a steady producer never waits.
    if (age >= FRESH_MILLISECONDS / 2) this.#ask();
    if (age <= FRESH_MILLISECONDS && this.#sends.length === 0) return undefined;
    const milliseconds = Math.min(SEND_WAIT_MILLISECONDS_MAX, (deadline - now) / 4);
    return new Promise((resolve) => {
      this.#sends.push(resolve);
      void this.hear(now - FRESH_MILLISECONDS, milliseconds).then(() => {
        for (const goOn of this.#sends.splice(0, this.#sends.indexOf(resolve) + 1)) goOn();
      });
    });
  }

  /** A failed ping counts too: the connection has ended, or takes no pings after GOAWAY. */
  #ask(): void {
    if (this.#isAsking) return;
    this.#isAsking = true;
    const sentAt = this.#clock.now();
    // A client can put its answer ahead of a cancellation in the same packet.
    const answered = (): void => this.#clock.soon(() => this.#heard(sentAt));
    if (this.#session.destroyed) answered();
    else this.#session.ping(answered);
  }

  #heard(upTo: number): void {
    this.#isAsking = false;
    this.#heardUpTo = upTo;
    // The node may have paused since. It asks only once more, since a round trip can take as long.
    const isOld = this.#clock.now() - upTo > FRESH_MILLISECONDS;
    for (const wait of this.#waits) {
      if (wait.upTo > upTo) continue;
      if (isOld && !wait.wasRenewed) wait.wasRenewed = true;
      else wait.end(true);
    }
    if (this.#waits.size > 0) this.#ask();
  }
}
