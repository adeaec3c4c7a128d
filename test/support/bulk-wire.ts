import { connect, createServer, type Server, type Socket } from 'node:net';

/**
 * Leads connections to a node's peer port. Those for bulk frames can hang or be slow while control
 * goes on.
 */
export class BulkWire {
  readonly port: number;
  /** Bulk connections so far. */
  bulkConnections = 0;
  /**
   * From now on nothing passes of what this node sends for bulk, on new connections neither; 0:
   * everything passes.
   */
  hangingNode = 0;
  /** From now on bulk bytes pass in pieces of this size, one every 5 ms. */
  pieceBytes = Number.POSITIVE_INFINITY;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  private constructor(server: Server, port: number) {
    this.#server = server;
    this.port = port;
  }

  /** Listens on a free port of the loopback; `target` is asked at each connection. */
  static open(target: () => number): Promise<BulkWire> {
    return new Promise((resolve) => {
      const server = createServer();
      server.listen(0, '127.0.0.1', () => {
        const address = server.address();
        const wire = new BulkWire(server, typeof address === 'object' && address !== null ? address.port : 0);
        server.on('connection', (near) => wire.#carry(near, target()));
        resolve(wire);
      });
    });
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #carry(near: Socket, target: number): void {
    const far = connect({ host: '127.0.0.1', port: target, noDelay: true });
    near.setNoDelay(true);
    for (const [one, other] of [[near, far] as const, [far, near] as const]) {
      this.#sockets.add(one);
      one.on('error', () => {});
      one.on('close', () => {
        this.#sockets.delete(one);
        other.destroy();
      });
    }
    far.pipe(near);
    near.once('data', (hello: Buffer) => {
      // A frame's length, then magic, version, purpose and node id:
      // packages/broker/src/peer/handshake.ts.
      const [isBulk, node] = [hello[9] === 1, hello.readUInt32LE(10)];
      if (isBulk) this.bulkConnections++;
      far.write(hello);
      near.on('data', (bytes) => {
        if (!isBulk) far.write(bytes);
        else if (node !== this.hangingNode) this.#pass(near, far, bytes);
      });
    });
  }

  #pass(near: Socket, far: Socket, bytes: Buffer): void {
    const piece = this.pieceBytes;
    far.write(bytes.subarray(0, piece));
    if (bytes.length <= piece) {
      near.resume();
      return;
    }
    near.pause();
    setTimeout(() => this.#pass(near, far, bytes.subarray(piece)), 5);
  }
}
