import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { onTestFinished } from 'vitest';

/** The address of a database, whose host can vanish without a reset. */
export class Address {
  /** The server that new connections reach. With null, they stay silent for ever. */
  target: string | null;
  /** The connections that no server has got. */
  unanswered = 0;
  readonly #links = new Map<Socket, Socket>();
  readonly #sockets = new Set<Socket>();
  readonly #listener = createServer({ allowHalfOpen: true, noDelay: true }, (near) => this.#accept(near));

  static async of(url: string): Promise<Address> {
    const address = new Address(url);
    await once(address.#listener.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => address.close());
    return address;
  }

  private constructor(url: string) {
    this.target = url;
  }

  get port(): number {
    return (this.#listener.address() as AddressInfo).port;
  }

  /** Today's connections fall silent. If only the way to the server is lost, their sessions stay. */
  vanish(sessions: 'end' | 'stay' = 'end'): void {
    for (const [near, far] of this.#links) {
      near.unpipe(far);
      far.unpipe(near);
      if (sessions === 'end') far.destroy();
      else far.resume();
    }
    this.#links.clear();
  }

  close(): void {
    this.#listener.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #accept(near: Socket): void {
    this.#sockets.add(near.on('error', () => {}));
    if (this.target === null) {
      this.unanswered++;
      return;
    }
    const far = connect({ host: '127.0.0.1', port: Number(new URL(this.target).port), noDelay: true });
    this.#sockets.add(far.on('error', () => this.#links.has(near) && near.destroy()));
    this.#links.set(near, far);
    near.pipe(far).pipe(near);
  }
}
