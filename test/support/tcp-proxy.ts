import { connect, createServer, type Server, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

const PIECE_BYTES = 8_192;

/**
 * What a {@link TcpProxy} does with bytes. `swallowing answers`: requests arrive, answers do not.
 * `silent`: neither does.
 */
export type ProxyMode = 'open' | 'swallowing answers' | 'silent';

/** What differs from a proxy that passes bytes on at once. */
export interface TcpProxyOptions {
  /** Bytes arrive this much later, in each direction: half of a round trip. */
  readonly delayMilliseconds?: number;
}

/**
 * A port that leads to another one, until it is told not to. Connections are taken in every mode.
 */
export class TcpProxy {
  readonly port: number;
  readonly #server: Server;
  readonly #pairs = new Set<readonly [Socket, Socket]>();
  readonly #delay: number;
  #mode: ProxyMode = 'open';
  /** Speed of each connection, in each direction. */
  bytesPerSecond: number = Number.POSITIVE_INFINITY;
  /** When the bytes that were passed to a socket will all have arrived. */
  readonly #busyUntil = new WeakMap<Socket, Promise<void>>();

  private constructor(server: Server, port: number, delay: number) {
    this.#server = server;
    this.port = port;
    this.#delay = delay;
  }

  /** Listens on a free port of the loopback; `target` is asked at each connection. */
  static open(target: () => number, options: TcpProxyOptions = {}): Promise<TcpProxy> {
    return new Promise((resolve, reject) => {
      const server = createServer();
      server.once('error', reject);
      server.listen(0, '127.0.0.1', () => {
        const address = server.address();
        const proxy = new TcpProxy(
          server,
          typeof address === 'object' && address !== null ? address.port : 0,
          options.delayMilliseconds ?? 0,
        );
        server.on('connection', (client) => proxy.#carry(client, target()));
        resolve(proxy);
      });
    });
  }

  /**
   * From now on; what was swallowed is lost, so connections do not survive going back to `open`:
   * see {@link reset}.
   */
  set mode(mode: ProxyMode) {
    this.#mode = mode;
  }

  /** Breaks all connections. */
  reset(): void {
    for (const pair of this.#pairs) for (const socket of pair) socket.resetAndDestroy();
  }

  close(): void {
    this.#server.close();
    this.reset();
  }

  #carry(client: Socket, port: number): void {
    const node = connect({ host: '127.0.0.1', port, noDelay: true });
    const pair = [client, node] as const;
    this.#pairs.add(pair);
    client.setNoDelay(true);
    client.on('data', (bytes) => {
      if (this.#mode !== 'silent') this.#pass(bytes, node);
    });
    node.on('data', (bytes) => {
      if (this.#mode === 'open') this.#pass(bytes, client);
    });
    for (const [one, other] of [pair, [node, client] as const]) {
      one.on('error', () => {});
      one.on('close', () => {
        this.#pairs.delete(pair);
        // The end of a connection must not overtake its delayed bytes.
        if (this.#delay === 0) other.destroy();
        else setTimeout(() => other.destroySoon(), this.#delay);
      });
    }
  }

  /** Timers of the same length fire in the order they were set, so the bytes keep theirs. */
  #pass(bytes: Buffer, to: Socket): void {
    if (Number.isFinite(this.bytesPerSecond)) this.#trickle(bytes, to);
    else if (this.#delay === 0) to.write(bytes);
    else setTimeout(() => to.write(bytes), this.#delay);
  }

  #trickle(bytes: Buffer, to: Socket): void {
    const send = async (): Promise<void> => {
      for (let at = 0; at < bytes.length && !to.destroyed; at += PIECE_BYTES) {
        const piece = bytes.subarray(at, at + PIECE_BYTES);
        await sleep((piece.length / this.bytesPerSecond) * 1_000);
        to.write(piece);
      }
    };
    this.#busyUntil.set(to, (this.#busyUntil.get(to) ?? Promise.resolve()).then(send));
  }
}
