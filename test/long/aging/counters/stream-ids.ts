import http2, { type ClientHttp2Session } from 'node:http2';

const STREAMS_LEFT = 20;

/** Ages the HTTP/2 connections that this process opens from now on. */
export class StreamIds {
  readonly #sessions = new Set<ClientHttp2Session>();

  constructor() {
    http2.connect = new Proxy(http2.connect, {
      apply: (connect, self, args) => {
        const session: ClientHttp2Session = Reflect.apply(connect, self, args);
        // grpc-js removes all listeners of a session that has connected, so `close` is not heard.
        for (const old of this.#sessions) if (old.destroyed) this.#sessions.delete(old);
        this.#sessions.add(session);
        return session;
      },
    });
  }

  /** Sets all connections just below `boundary`, and makes more calls than they have ids left. */
  async useUp(boundary: number, call: () => Promise<unknown>): Promise<void> {
    const open = [...this.#sessions].filter((one) => !one.connecting && !one.closed && !one.destroyed);
    if (open.length === 0) throw new Error('there is no HTTP/2 connection to age');
    for (const session of open) {
      // Node's types lack this method.
      (session as unknown as { setNextStreamID(id: number): void }).setNextStreamID(
        boundary - 2 * STREAMS_LEFT + 1,
      );
    }
    for (let calls = 0; calls <= open.length * STREAMS_LEFT; calls++) await call();
  }
}
