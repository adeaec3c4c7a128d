import type { ClientReadableStream } from '@grpc/grpc-js';
import type { RefusalError } from '@seriatim/protocol';
import type { IncomingStream } from '../contracts/ports.ts';

/** The responses of a gRPC call. The first `next` starts the call. */
export class GrpcStream<T> implements IncomingStream<T> {
  readonly #open: () => Promise<ClientReadableStream<T>>;
  readonly #translate: (error: unknown) => RefusalError;
  #call: ClientReadableStream<T> | null = null;
  #responses: AsyncIterator<T> | null = null;
  #cancelled = false;

  constructor(open: () => Promise<ClientReadableStream<T>>, translate: (error: unknown) => RefusalError) {
    this.#open = open;
    this.#translate = translate;
  }

  async next(): Promise<T | null> {
    this.#responses ??= await this.#start();
    if (this.#cancelled) return null;
    try {
      const step = await this.#responses.next();
      return step.done === true ? null : step.value;
    } catch (error) {
      throw this.#translate(error);
    }
  }

  cancel(): void {
    this.#cancelled = true;
    this.#call?.cancel();
  }

  async #start(): Promise<AsyncIterator<T>> {
    const call = await this.#open();
    this.#call = call;
    // Prevents an uncaught error between two `next` calls. The stream keeps the error for the next
    // call.
    call.on('error', () => {});
    if (this.#cancelled) call.cancel();
    return call[Symbol.asyncIterator]();
  }
}
