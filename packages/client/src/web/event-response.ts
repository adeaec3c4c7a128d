import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import {
  COMMENT_LINE,
  COMMENT_MILLISECONDS,
  EVENT_STREAM_HEADERS,
  RETRY_LINE,
} from '@seriatim/protocol/event-stream';

/** A large event goes out in pieces, so that a slow visitor shows progress. */
const PIECE_BYTES_MAX = 64 * 1024;
/** A visitor who takes no piece for this long is disconnected. */
const STALL_MILLISECONDS_MAX = 60_000;

/** An HTTP response that carries server-sent events, no faster than its visitor takes them. */
export class EventResponse {
  readonly #request: IncomingMessage;
  readonly #response: ServerResponse;
  readonly #over = new AbortController();
  /** The connection is real, so this timer does not use a test's virtual clock. */
  readonly #heartbeat: NodeJS.Timeout;
  /** How long a write has been waiting for the visitor. Null: none waits. */
  #stalledMilliseconds: number | null = null;

  /** Sends the status 200 at once, because an EventSource gives up for good at any other. */
  constructor(request: IncomingMessage, response: ServerResponse) {
    this.#request = request;
    this.#response = response;
    // With no-transform, middleware for compression does not hold events back.
    if (!response.headersSent)
      response.writeHead(200, { ...EVENT_STREAM_HEADERS, 'cache-control': 'no-store, no-transform' });
    this.#heartbeat = setInterval(() => this.#beat(), COMMENT_MILLISECONDS);
    response.on('close', () => this.end()).on('error', () => this.end());
    if (this.isOpen && request.method !== 'HEAD') response.write(RETRY_LINE);
    else this.end();
  }

  /** Aborts when the visitor has left, or the response has ended. */
  get signal(): AbortSignal {
    return this.#over.signal;
  }

  /** A response that waits behind another one on its connection gets no event `close`. */
  get isOpen(): boolean {
    const { destroyed, writableEnded } = this.#response;
    return !(this.signal.aborted || destroyed || writableEnded || this.#request.socket.destroyed);
  }

  /** Resolves when the next write may begin. After the end, it drops the text. */
  async write(text: string): Promise<void> {
    const bytes = Buffer.from(text);
    for (let at = 0; at < bytes.length && this.isOpen; at += PIECE_BYTES_MAX) {
      if (this.#response.write(bytes.subarray(at, at + PIECE_BYTES_MAX))) continue;
      this.#stalledMilliseconds = 0;
      await once(this.#response, 'drain', { signal: this.signal }).catch(() => this.end());
      this.#stalledMilliseconds = null;
    }
  }

  /** Awaits a value. It resolves with undefined if the response is over first. */
  whileOpen(value: unknown): Promise<unknown> {
    const { signal } = this;
    return new Promise((resolve, reject) => {
      const stop = (): void => resolve(undefined);
      if (signal.aborted) stop();
      else signal.addEventListener('abort', stop);
      void Promise.resolve(value)
        .then(resolve, reject)
        .then(() => signal.removeEventListener('abort', stop));
    });
  }

  end(): void {
    clearInterval(this.#heartbeat);
    if (this.isOpen) this.#response.end();
    this.#over.abort();
  }

  #beat(): void {
    if (!this.isOpen) this.end();
    else if (this.#stalledMilliseconds === null) this.#response.write(COMMENT_LINE);
    else if (this.#stalledMilliseconds < STALL_MILLISECONDS_MAX)
      this.#stalledMilliseconds += COMMENT_MILLISECONDS;
    else this.#response.destroy();
  }
}
