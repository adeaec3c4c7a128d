import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

/** A marker is found even if it lies across two reads, provided that it is at most this long. */
const MARKER_BYTES_MAX = 128;
/** A slow connection carries 100 kB of answers per second. */
const SLOW = { bytes: 5_000, milliseconds: 50 };

type Connection = readonly [client: Socket, node: Socket];

/**
 * The connections on which a client has sent a certain text, such as the name of its topic. A
 * scenario disturbs only these, so many drivers can share the nodes.
 */
export class Wire {
  readonly #connections = new Set<Connection>();
  #hold: ((connection: Connection) => void) | undefined;

  /** True: answers arrive slowly. */
  isSlow = false;

  slows(connection: Connection): boolean {
    return this.isSlow && this.#connections.has(connection);
  }

  /** Requests arrive, but answers wait. This also applies to connections that join later. */
  holdAnswers(): void {
    this.#holdWith(([, node]) => node.pause());
  }

  /** Nothing arrives in either direction. This also applies to connections that join later. */
  silence(): void {
    this.#holdWith((connection) => {
      for (const socket of connection) socket.pause();
    });
  }

  /** New connections work again. Those that are held stay so. */
  admitNew(): void {
    this.#hold = undefined;
  }

  /** Delivers what was held. */
  release(): void {
    this.admitNew();
    for (const connection of this.#connections) {
      const ended = connection.some(({ destroyed }) => destroyed);
      for (const socket of connection) socket[ended ? 'destroy' : 'resume']();
    }
  }

  /** Breaks the connections, and loses what was held. New connections work. */
  cut(): void {
    this.admitNew();
    for (const socket of [...this.#connections].flat()) socket.destroy();
    this.#connections.clear();
  }

  join(connection: Connection): void {
    this.#connections.add(connection);
    this.#hold?.(connection);
  }

  #holdWith(hold: (connection: Connection) => void): void {
    this.#hold = hold;
    this.#connections.forEach(hold);
  }
}

/** The ports through which drivers reach the nodes. The bytes are not encrypted here. */
export class Network {
  readonly #wires = new Map<string, Wire>();
  readonly #servers: Server[] = [];

  /** Listens on `port`, and passes each connection to the port that `target` gives. */
  async forward(port: number, target: () => number): Promise<void> {
    const server = createServer({ noDelay: true }, (client) => this.#carry(client, target()));
    this.#servers.push(server);
    await once(server.listen(port, '127.0.0.1'), 'listening');
  }

  /** The connections on which a client sends `marker` from now on. */
  watch(marker: string): Wire {
    const wire = new Wire();
    this.#wires.set(marker, wire);
    return wire;
  }

  forget(marker: string): void {
    this.#wires.delete(marker);
  }

  close(): void {
    for (const server of this.#servers) server.close();
  }

  #carry(client: Socket, port: number): void {
    const node = connect({ host: '127.0.0.1', port, noDelay: true });
    const connection = [client, node] as const;
    let tail = Buffer.alloc(0);
    client.on('data', (bytes) => {
      const seen = Buffer.concat([tail, bytes]);
      tail = seen.subarray(-MARKER_BYTES_MAX);
      for (const [marker, wire] of this.#wires) if (seen.includes(marker)) wire.join(connection);
      node.write(bytes);
    });
    node.on('data', (bytes) => {
      if ([...this.#wires.values()].some((wire) => wire.slows(connection))) void trickle(connection, bytes);
      else client.write(bytes);
    });
    for (const [one, other] of [connection, [node, client] as const]) {
      one.on('error', () => {});
      // On a held connection, the other side does not learn of the end either.
      one.on('close', () => one.isPaused() || other.destroySoon());
    }
  }
}

async function trickle([client, node]: Connection, bytes: Buffer): Promise<void> {
  node.pause();
  // All waits count from the start, so that late timers on a busy machine don't add up.
  const start = performance.now();
  for (let at = 0; at < bytes.length; at += SLOW.bytes) {
    const part = bytes.subarray(at, at + SLOW.bytes);
    client.write(part);
    const left = start + (SLOW.milliseconds * (at + part.length)) / SLOW.bytes - performance.now();
    if (left > 0) await sleep(left);
  }
  if (client.destroyed) node.destroy();
  else node.resume();
}
