import type { Http2Session } from 'node:http2';
import type { Socket } from 'node:net';
import { GRPC_MESSAGE_BYTES_MAX } from '@seriatim/protocol';

/**
 * A socket counts as dead after this many calls of `look` in which no byte was transferred. A lower
 * limit would close the connections to nodes that are only busy, and so end all their streams.
 */
export const SILENT_LOOKS_MAX = 12;
/** After this many silent calls of `look`, the answer to a ping is overdue. */
const OVERDUE_LOOKS = 6;
/** So many bytes that have not arrived yet can fill a slow link. */
const UPLOAD_BYTES = 32 * 1024;
/** Fewer bytes get no ping. Otherwise the bytes of each ping would cause the next one. */
const CONFIRM_BYTES = 4 * 1024;
/** During a write, the limit is at least this factor times the last pause of that write. */
const PAUSES_MAX = 4;

/** The native handle of a socket. The socket timeout of Node.js reads the same fields. */
interface Handle {
  readonly bytesWritten: number;
  readonly writeQueueSize: number;
}

/**
 * Tells whether a socket still transfers bytes. Written bytes count too, because HTTP/2 in Node.js
 * reads nothing while a write waits for buffer space. The operating system accepts a large write in
 * parts. On a slow connection, the pauses between these parts are long.
 *
 * A proxy such as nginx answers pings itself. Behind it, the client notices a frozen node only when
 * an attempt times out.
 */
export class SocketWatch {
  readonly socket: Socket;
  #read = 0;
  #written = 0;
  #queued = 0;
  #silentLooks = 0;
  /** The last pause between two parts of one write, counted in calls of {@link look}. */
  #pauseLooks = 0;
  #limit = SILENT_LOOKS_MAX;
  /** How many of the written bytes are known to have arrived. */
  #arrived = 0;
  #isConfirming = false;
  #hasStalled = false;

  constructor(socket: Socket) {
    this.socket = socket;
  }

  /**
   * Call this at fixed intervals while an answer is expected. Returns false if the socket is dead.
   * `patience` is a factor for {@link SILENT_LOOKS_MAX}.
   */
  look(patience = 1): boolean {
    const { bytesWritten: written = 0, writeQueueSize: queued = 0 } = this.#handle ?? {};
    const read = this.socket.bytesRead;
    const [flushed, flushedBefore] = [written - queued, this.#written - this.#queued];
    const wrote = this.#queued > 0 && flushed > flushedBefore;
    this.#silentLooks++;
    if (wrote && queued > 0 && written === this.#written) this.#pauseLooks = this.#silentLooks;
    if (wrote || read > this.#read) this.#silentLooks = 0;
    if (this.needsRaisedLimit) this.#hasStalled = true;
    [this.#read, this.#written, this.#queued] = [read, written, queued];
    this.#limit = Math.max(SILENT_LOOKS_MAX * patience, queued > 0 ? PAUSES_MAX * this.#pauseLooks : 0);
    return this.#silentLooks < this.#limit;
  }

  get #handle(): Handle | null {
    return Reflect.get(this.socket, '_handle');
  }

  /** True if an answer is overdue, and the limit is above {@link SILENT_LOOKS_MAX}. */
  get isInDoubt(): boolean {
    return this.#silentLooks >= OVERDUE_LOOKS && this.#limit > SILENT_LOOKS_MAX;
  }

  /** True if only a raised limit keeps the socket open. */
  get needsRaisedLimit(): boolean {
    return this.#silentLooks >= SILENT_LOOKS_MAX;
  }

  /** Written bytes that may not have arrived. Without {@link confirmArrival}, that is all of them. */
  get unconfirmedBytes(): number {
    return (this.#handle?.bytesWritten ?? 0) - this.#arrived;
  }

  get isUploading(): boolean {
    return this.unconfirmedBytes >= UPLOAD_BYTES;
  }

  /**
   * True if the socket never stalled, and has delivered `bytes` with no upload in flight, or more
   * than any request can have.
   */
  hasCarried(bytes: number): boolean {
    if (this.#hasStalled) return false;
    // With a long round trip, a steady producer always has an upload in flight.
    return this.#arrived >= GRPC_MESSAGE_BYTES_MAX || (this.#arrived >= bytes && !this.isUploading);
  }

  /**
   * Sends a ping behind the written bytes. Only its answer shows that they have arrived: any other
   * frame may have left the node before them.
   */
  confirmArrival(session: Pick<Http2Session, 'ping'>, onArrival: () => void): void {
    const written = this.#handle?.bytesWritten ?? 0;
    if (this.#isConfirming || written - this.#arrived < CONFIRM_BYTES) return;
    this.#isConfirming = true;
    session.ping((error) => {
      this.#isConfirming = false;
      if (error !== null) return;
      this.#arrived = written;
      onArrival();
    });
  }

  /** Earlier pauses of a write no longer raise the limit. */
  forgetPauses(): void {
    this.#pauseLooks = 0;
  }
}
