import type { Socket } from 'node:net';
import { constants } from 'node:os';
import { Duplex } from 'node:stream';

/**
 * Lies between a TCP socket and TLS, and passes on received bytes only when it is told to. Without
 * it, Node would parse all that has arrived on all connections in one turn of the event loop.
 */
export class ThrottledSocket extends Duplex {
  readonly tcp: Socket;
  readonly #onBytes: () => void;
  #isFree = false;
  /** Bytes that {@link pass} has passed on. */
  passed = 0;

  /** Calls `onBytes` when bytes wait for {@link pass}. */
  constructor(socket: Socket, onBytes: () => void) {
    super({ allowHalfOpen: false });
    this.tcp = socket;
    this.#onBytes = onBytes;
    socket
      .on('readable', onBytes)
      .on('end', () => this.push(null))
      .on('close', () => this.destroy());
  }

  /** Passes on up to `bytesMax` bytes, and returns how many it has passed on. */
  pass(bytesMax: number): number {
    const socket = this.tcp;
    const bytes: Buffer | null = socket.read(Math.min(bytesMax, socket.readableLength));
    this.passed += bytes?.length ?? 0;
    // The socket reports new bytes, or its end, only after a read that finds nothing.
    if (socket.readableLength === 0) socket.read();
    else this.#onBytes();
    if (bytes !== null) this.push(bytes);
    return bytes?.length ?? 0;
  }

  /** Passes on everything from now on. */
  free(): void {
    const socket = this.tcp;
    this.#isFree = true;
    socket.off('readable', this.#onBytes).on('data', (bytes) => this.push(bytes) || socket.pause());
  }

  override _read(): void {
    if (this.#isFree) this.tcp.resume();
  }

  override _writev(chunks: { readonly chunk: Buffer }[], done: () => void): void {
    this.tcp.cork();
    // After an error the socket closes, and that destroys this stream.
    for (const [at, { chunk }] of chunks.entries())
      this.tcp.write(chunk, () => at === chunks.length - 1 && done());
    this.tcp.uncork();
  }

  override _final(done: () => void): void {
    this.tcp.end(() => done());
  }

  override _destroy(_error: Error | null, done: () => void): void {
    this.tcp.destroy();
    done();
  }
}

/** The TCP socket below a TLS socket that is throttled; otherwise the socket itself. */
export function tcpSocketOf(socket: Socket): Socket {
  const below = adapterOf(socket)?.stream;
  return below instanceof ThrottledSocket ? below.tcp : socket;
}

/**
 * Makes a write at the wrong moment close only its connection. A caller can make TLS write, for
 * example an alert, while the connection is being closed. On a TCP socket that write just fails.
 * Node's adapter for other streams throws instead, and that would end the process.
 */
export function containWriteErrors(socket: Socket): void {
  const adapter = adapterOf(socket);
  if (!(adapter?.stream instanceof ThrottledSocket)) return;
  const { tcp } = adapter.stream;
  for (const name of ['doWrite', 'doShutdown'] as const) {
    const run = adapter[name].bind(adapter);
    adapter[name] = (...request) => {
      try {
        return run(...request);
      } catch {
        tcp.destroy();
        return -constants.errno.EPIPE;
      }
    };
  }
}

/** What Node puts between TLS and a stream. Its methods return 0 or a negative error number. */
interface Adapter extends Record<'doWrite' | 'doShutdown', (...request: unknown[]) => number> {
  readonly stream?: unknown;
}

/** Node has no public way from a TLS socket to the stream below it. */
const adapterOf = (socket: Socket): Adapter | undefined =>
  (socket as { readonly _handle?: { readonly _parentWrap?: Adapter } })._handle?._parentWrap;
