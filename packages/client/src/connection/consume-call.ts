import type { Buffer } from 'node:buffer';
import type { ClientDuplexStream } from '@grpc/grpc-js';
import type { RefusalError } from '@seriatim/protocol';
import type { ConsumeCall, ConsumeListener } from '../contracts/ports.ts';
import type { StreamOpenings } from './stream-openings.ts';

/** How long a cancelled stream gets to deliver its last requests. */
const DELIVERY_MILLISECONDS = 1_000;

export interface GrpcConsumeCallOptions {
  readonly listener: ConsumeListener;
  /** Resolves when the connection is ready; rejects with a RefusalError if it fails. */
  readonly connected: () => Promise<void>;
  /** Limits how many streams the connection opens at a time. */
  readonly openings: StreamOpenings;
  readonly open: () => ClientDuplexStream<Buffer, Buffer>;
  /** Turns an error of grpc-js into a RefusalError. */
  readonly translate: (error: unknown) => RefusalError;
  /** Called at least once when the stream is over. */
  readonly onEnd: () => void;
}

/** A consumer's gRPC stream. It is never paused, because credit limits the incoming data. */
export class GrpcConsumeCall implements ConsumeCall {
  readonly #listener: ConsumeListener;
  readonly #onEnd: () => void;
  /** Requests that wait for the connection. */
  #waiting: [request: Buffer, isLast: boolean][] = [];
  #stream: ClientDuplexStream<Buffer, Buffer> | null = null;
  #over = false;
  /** Tells {@link StreamOpenings} that it can open the next stream. */
  #opened: () => void = () => {};

  constructor(options: GrpcConsumeCallOptions) {
    this.#listener = options.listener;
    this.#onEnd = options.onEnd;
    const fail = (error: unknown): void => this.#end(error as RefusalError);
    const begin = (opened: () => void): void => {
      this.#opened = opened;
      // A direct call would nest as deep as there are cancelled streams in the line.
      if (this.#over) queueMicrotask(opened);
      // The connection might have ended while this call waited in `openings`.
      else
        options
          .connected()
          .then(() => this.#start(options))
          .catch(fail);
    };
    options.connected().then(() => options.openings.enter(begin), fail);
  }

  send(request: Buffer, isLast = false): void {
    if (this.#over) return;
    if (this.#stream === null) this.#waiting.push([request, isLast]);
    else if (isLast) this.#stream.end(request);
    else this.#stream.write(request);
  }

  cancel(deliversRequests = false): void {
    const stream = this.#stream;
    this.#over = true;
    this.#opened();
    this.#waiting = [];
    if (deliversRequests && stream !== null) {
      // A reset overtakes requests. The end of this side follows them, and the node answers it.
      stream.end();
      setTimeout(() => stream.cancel(), DELIVERY_MILLISECONDS).unref();
    } else stream?.cancel();
    this.#onEnd();
  }

  #start(options: GrpcConsumeCallOptions): void {
    if (this.#over) return;
    const stream = options.open();
    this.#stream = stream;
    stream.on('data', (bytes: Buffer) => {
      this.#opened();
      if (!this.#over) this.#listener.response(bytes);
    });
    stream.on('error', (error) => this.#end(options.translate(error)));
    // The event `end` can come before an error. So only the status shows that the call succeeded.
    stream.on('status', (status) => {
      if (status.code === 0) this.#end(null);
    });
    for (const [request, isLast] of this.#waiting.splice(0)) this.send(request, isLast);
  }

  #end(error: RefusalError | null): void {
    if (this.#over) return;
    this.#over = true;
    this.#opened();
    this.#onEnd();
    this.#listener.ended(error);
  }
}
