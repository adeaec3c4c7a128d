import type { Http2Session } from 'node:http2';
import type { Socket } from 'node:net';
import type { Clock } from '@seriatim/multiraft';

/** Bytes that a client may send ahead in one connection. */
const WINDOW_BYTES: number = 8 * 1024 * 1024;
/** The largest window of HTTP/2. A connection would reach it after 13 years of uploads. */
const WINDOW_BYTES_MAX: number = 2 ** 31 - 1;
const LOOK_MILLISECONDS = 200;
/** Fewer bytes between two looks are no upload: a ping over TLS has 39. */
const UPLOAD_BYTES_MIN = 128;

interface Watched {
  readonly socket: Pick<Socket, 'bytesRead'>;
  bytesRead: number;
  window: number;
}

/**
 * Shows a client that the node is alive while an upload arrives. On a slow link, the client's ping
 * waits behind its own data. The sign is one more byte of window, because that needs no answer.
 */
export class SignsOfLife {
  readonly #clock: Clock;
  readonly #watched = new Map<Http2Session, Watched>();
  #cancelLook: () => void = () => {};

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Sets the window of a new connection, and watches it until it closes. */
  watch(session: Http2Session, socket: Watched['socket']): void {
    session.setLocalWindowSize(WINDOW_BYTES);
    this.#watched.set(session, { socket, bytesRead: socket.bytesRead, window: WINDOW_BYTES });
    session.once('close', () => this.#watched.delete(session));
  }

  start(): void {
    for (const [session, watched] of this.#watched) {
      const before = watched.bytesRead;
      watched.bytesRead = watched.socket.bytesRead;
      if (watched.bytesRead - before < UPLOAD_BYTES_MIN || session.destroyed) continue;
      watched.window = Math.min(watched.window + 1, WINDOW_BYTES_MAX);
      session.setLocalWindowSize(watched.window);
    }
    this.#cancelLook = this.#clock.after(LOOK_MILLISECONDS, () => this.start());
  }

  stop(): void {
    this.#cancelLook();
  }
}
