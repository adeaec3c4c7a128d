import type { ClientReadableStream } from '@grpc/grpc-js';
import type { RefusalError } from '@seriatim/protocol';
import type { IncomingStream } from '../contracts/ports.ts';
import type { StreamOpenings } from './stream-openings.ts';

export interface ResponseStreamOptions<T> {
  /** Resolves when the connection is ready; rejects with a RefusalError if it fails. */
  readonly connected: () => Promise<void>;
  /** Limits how many streams are opened at a time. Null: this stream does not wait for others. */
  readonly openings: StreamOpenings | null;
  readonly open: () => ClientReadableStream<T>;
  /** True if the call waits inside HTTP/2. */
  readonly isQueued: (call: ClientReadableStream<T>) => boolean;
  /** Turns an error of grpc-js into a RefusalError. */
  readonly translate: (error: unknown) => RefusalError;
  /** Called at least once when the stream is over. */
  readonly onEnd: () => void;
}

/** The responses of a gRPC call. The first `next` starts the call. */
export class ResponseStream<T> implements IncomingStream<T> {
  readonly #options: ResponseStreamOptions<T>;
  #call: ClientReadableStream<T> | null = null;
  #responses: AsyncIterator<T> | null = null;
  #cancelled = false;
  /** Tells {@link StreamOpenings} that it can open the next stream. */
  #opened: () => void = () => {};

  constructor(options: ResponseStreamOptions<T>) {
    this.#options = options;
  }

  async next(): Promise<T | null> {
    try {
      this.#responses ??= await this.#start();
      if (this.#responses === null || this.#cancelled) return null;
      const result = await this.#responses.next().catch((error: unknown) => {
        throw this.#options.translate(error);
      });
      return result.done === true ? null : result.value;
    } catch (error) {
      this.#options.onEnd();
      throw error;
    } finally {
      this.#opened();
    }
  }

  isQueued(): boolean {
    return this.#call === null || this.#options.isQueued(this.#call);
  }

  cancel(): void {
    this.#cancelled = true;
    this.#call?.cancel();
    this.#options.onEnd();
  }

  /** Null if the stream was cancelled before its call began. */
  async #start(): Promise<AsyncIterator<T> | null> {
    const { connected, openings, open, onEnd } = this.#options;
    await connected();
    if (openings !== null) {
      this.#opened = await new Promise((resolve) => openings.enter(resolve));
      // The connection might have ended meanwhile.
      if (!this.#cancelled) await connected();
    }
    if (this.#cancelled) return null;
    const call = open();
    this.#call = call;
    // Without a listener, an error would be uncaught. The following `next` call still throws it.
    call.on('error', () => {});
    call.once('status', onEnd);
    return call[Symbol.asyncIterator]();
  }
}
