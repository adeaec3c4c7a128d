import { setMaxListeners } from 'node:events';

/** Can end the TCP connection attempts of one gRPC client. */
export class ConnectAttempts {
  #controller: AbortController | null = null;
  #isAborted = false;

  /** The signal for a new attempt. */
  signal(): AbortSignal {
    // With a signal that has aborted already, Node.js reports an error but still connects.
    if (this.#isAborted) throw new Error('the channel was closed');
    this.#controller ??= new AbortController();
    // A host name can have many addresses.
    setMaxListeners(0, this.#controller.signal);
    return this.#controller.signal;
  }

  /** Forgets the attempts so far. In Node.js, a signal keeps even its closed sockets in memory. */
  succeeded(): void {
    this.#controller = null;
  }

  abort(): void {
    this.#isAborted = true;
    this.#controller?.abort();
  }
}
