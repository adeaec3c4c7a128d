/**
 * Both sides of the handshake between nodes, step by step, for tests that do the next step wrong.
 */
import { connect, createServer, type Server, type Socket } from 'node:net';
import type { NodeId } from '@seriatim/multiraft';
import type { ClusterSecret } from '../../src/peer/cluster-secret.ts';
import { FrameReader, framed } from '../../src/peer/frame-reader.ts';
import {
  decodeLinkAnswer,
  encodeHello,
  encodeLinkAnswer,
  encodeLinkRequest,
  type Hellos,
  type LinkAnswer,
  type LinkRequest,
  type Purpose,
  sign,
  verify,
} from '../../src/peer/handshake.ts';

export const secret: ClusterSecret = { key: Buffer.from('known to all nodes'), file: '/nodes/secret' };

const loopback = '127.0.0.1';

/** A socket that gives its frames one by one. */
class RawSocket {
  readonly socket: Socket;
  closed = false;
  readonly #frames: Uint8Array[] = [];
  #wake = (): void => {};

  constructor(socket: Socket) {
    this.socket = socket;
    const reader = new FrameReader(1 << 20, (frame) => this.#frames.push(Buffer.from(frame)));
    socket.on('error', () => {});
    socket.on('data', (chunk: Buffer) => {
      reader.push(chunk);
      this.#wake();
    });
    socket.on('close', () => {
      this.closed = true;
      this.#wake();
    });
  }

  /** The next frame; null: the connection was closed instead. */
  async next(): Promise<Uint8Array | null> {
    while (this.#frames.length === 0 && !this.closed) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    return this.#frames.shift() ?? null;
  }

  write(frame: Uint8Array): void {
    this.socket.write(framed(frame));
  }
}

/** Dials a node. */
export class RawDialler extends RawSocket {
  constructor(port: number) {
    super(connect({ host: loopback, port }));
  }

  /** Says hello and gives both hellos. */
  async greet(node: number, purpose: Purpose): Promise<Hellos> {
    const dialling = encodeHello({ node: node as NodeId, purpose });
    this.write(dialling);
    return { dialling, accepting: (await this.next()) ?? new Uint8Array(0) };
  }

  /** The whole handshake; null: there was no answer that proves the secret. */
  async open(
    node: number,
    purpose: Purpose,
    request: Partial<LinkRequest> = {},
    key: Uint8Array = secret.key,
  ): Promise<LinkAnswer | null> {
    const hellos = await this.greet(node, purpose);
    const whole = { bootNumber: 1, process: '00'.repeat(8), clusterId: 'c1', body: new Uint8Array(0) };
    this.write(sign(key, 'dialling', hellos, encodeLinkRequest({ ...whole, ...request })));
    const frame = await this.next();
    const content = frame === null ? null : verify(secret.key, 'accepting', hellos, frame);
    return content === null ? null : decodeLinkAnswer(content);
  }
}

/** Accepts one node after the other, agrees, and does nothing more. */
export class RawAcceptor {
  readonly sockets: RawSocket[] = [];
  readonly #server: Server;
  readonly #node: number;

  constructor(node: number) {
    this.#node = node;
    this.#server = createServer((socket) => void this.#accept(new RawSocket(socket)));
  }

  async listen(): Promise<number> {
    await new Promise<void>((resolve) => this.#server.listen(0, loopback, resolve));
    const bound = this.#server.address();
    return typeof bound === 'object' && bound !== null ? bound.port : 0;
  }

  close(): void {
    for (const { socket } of this.sockets) socket.destroy();
    this.#server.close();
  }

  async #accept(peer: RawSocket): Promise<void> {
    this.sockets.push(peer);
    const dialling = (await peer.next()) ?? new Uint8Array(0);
    const accepting = encodeHello({ node: this.#node as NodeId, purpose: 'control' });
    peer.write(accepting);
    await peer.next();
    const answer = encodeLinkAnswer({ type: 'accepted', body: new Uint8Array(0) });
    peer.write(sign(secret.key, 'accepting', { dialling, accepting }, answer));
  }
}
