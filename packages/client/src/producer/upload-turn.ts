import type { BuiltRequest } from './request-builder.ts';
import { isQuick, type Uploads } from './send-window.ts';

/** Only a larger request needs the turn. */
export const TURN_BYTES: number = 256 * 1024;
/** A node is fast if a request of this size would be quick. */
const FAST_BYTES: number = 1024 * 1024;

/**
 * Lets one very large request at a time travel to the nodes that may share a slow link. Together,
 * such requests would all reach their timeout. A node that was fast with its last one needs no
 * turn, so a slow or frozen node does not delay it.
 */
export class UploadTurn {
  readonly #timeoutMilliseconds: number;
  readonly #fast = new WeakSet<Uploads>();
  #holder: { readonly uploads: Uploads; readonly request: BuiltRequest; readonly until: number } | null =
    null;

  constructor(attemptTimeoutMilliseconds: number) {
    this.#timeoutMilliseconds = attemptTimeoutMilliseconds;
  }

  isNeededBy(uploads: Uploads): boolean {
    return !this.#fast.has(uploads);
  }

  /** Gives the uploads of the node that has the turn, if a further one of `uploads` must wait. */
  blockerOf(uploads: Uploads, now: number): Uploads | null {
    const holder = this.#holder;
    if (holder === null || this.#fast.has(uploads)) return null;
    // Behind a proxy that answers pings, only the time ends the turn of a frozen node.
    return now < holder.until && holder.uploads.isOnItsWay(holder.request) ? holder.uploads : null;
  }

  began(uploads: Uploads, request: BuiltRequest, now: number): void {
    if (request.bytes.length <= TURN_BYTES || this.#fast.has(uploads)) return;
    // The fields of a request can push a batch that was cut to the limit above it.
    if (this.blockerOf(uploads, now) !== null) return;
    this.#holder = { uploads, request, until: now + this.#timeoutMilliseconds };
  }

  ended(uploads: Uploads, request: BuiltRequest, milliseconds: number, answered: boolean): void {
    const { length } = request.bytes;
    if (length <= TURN_BYTES) return;
    if (this.#holder?.request === request) this.#holder = null;
    if (!isQuick((milliseconds * FAST_BYTES) / length, this.#timeoutMilliseconds)) this.#fast.delete(uploads);
    else if (answered) this.#fast.add(uploads);
  }
}
