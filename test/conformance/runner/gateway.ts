import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer, type Server as TlsServer } from 'node:tls';

/** A server's certificate and key, and the authority that has signed it, in PEM format. */
export interface ServerIdentity {
  readonly authority: string;
  readonly certificate: string;
  readonly key: string;
}

/**
 * An address of one node that belongs to one trial. It ends TLS, so a client can't go around it to
 * the advertised addresses. So a trial can have an outage that no other trial notices.
 */
export class Gateway {
  /** The authority of its first certificate. */
  readonly authority: string;
  /** How many connections clients have made, also during an outage. */
  connections = 0;
  readonly #server: Server;
  readonly #tls: TlsServer;
  readonly #sockets = new Set<Socket>();
  readonly #watches: { readonly marker: string; readonly onSeen: () => void }[] = [];
  #isDown = false;

  private constructor(port: number, { authority, certificate, key }: ServerIdentity) {
    this.authority = authority;
    const options = { cert: certificate, key, ALPNProtocols: ['h2'] };
    this.#tls = createTlsServer(options, (client) => this.#carry(client, port));
    this.#server = createServer({ noDelay: true }, (socket) => {
      this.connections++;
      this.#keep(socket);
      if (this.#isDown) socket.destroy();
      else this.#tls.emit('connection', socket);
    });
  }

  /** `port` is the node's. */
  static async open(port: number, identity: ServerIdentity): Promise<Gateway> {
    const gateway = new Gateway(port, identity);
    await once(gateway.#server.listen(0, '127.0.0.1'), 'listening');
    return gateway;
  }

  get address(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Calls `onSeen` whenever a client sends `marker` in one piece. */
  watch(marker: string, onSeen: () => void): void {
    this.#watches.push({ marker, onSeen });
  }

  /** New connections get this certificate. */
  present({ certificate, key }: Omit<ServerIdentity, 'authority'>): void {
    this.#tls.setSecureContext({ cert: certificate, key });
  }

  /** Breaks the connections. New ones work. */
  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  /** Breaks the connections, and each new one at once, as a balancer without nodes does. */
  beginOutage(): void {
    this.#isDown = true;
    this.cut();
  }

  endOutage(): void {
    this.#isDown = false;
  }

  close(): void {
    this.#server.close();
    this.cut();
  }

  #carry(client: Socket, port: number): void {
    const node = connect({ host: '127.0.0.1', port, noDelay: true });
    client.on('data', (bytes) => {
      for (const { marker, onSeen } of this.#watches) if (bytes.includes(marker)) onSeen();
    });
    for (const [one, other] of [
      [client, node],
      [node, client],
    ] as const) {
      this.#keep(one);
      one.on('close', () => other.destroySoon()).pipe(other);
    }
  }

  #keep(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on('error', () => {}).on('close', () => this.#sockets.delete(socket));
  }
}
