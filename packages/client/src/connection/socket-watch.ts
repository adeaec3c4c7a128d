import type { Socket } from 'node:net';

/**
 * A socket is dead after this many looks without a moving byte. A shorter time would break
 * connections to nodes that are only busy, and with them all their streams.
 */
const SILENT_LOOKS_MAX = 12;
/** While a write waits, the limit is at least this many times its last pause. */
const PAUSES_MAX = 4;

/** The native part of a socket. Node's own socket timeout reads it in the same way. */
interface Handle {
  readonly bytesWritten: number;
  readonly writeQueueSize: number;
}

/**
 * Tells whether bytes still move on a socket. Node's HTTP/2 reads nothing while a write waits for
 * space in the system's buffer. So the progress of that write counts too. The system takes it in
 * parts, whose pauses grow on a slow link.
 */
export class SocketWatch {
  readonly socket: Socket;
  #read = 0;
  #written = 0;
  #queued = 0;
  #silentLooks = 0;
  /** Looks between the last two parts of one write. */
  #pauseLooks = 0;

  constructor(socket: Socket) {
    this.socket = socket;
  }

  /**
   * Call this at fixed intervals while an answer is expected. False if the socket is dead.
   * `patience` multiplies the usual limit.
   */
  look(patience = 1): boolean {
    const handle: Handle | null = Reflect.get(this.socket, '_handle');
    const { bytesWritten: written = 0, writeQueueSize: queued = 0 } = handle ?? {};
    const read = this.socket.bytesRead;
    const [flushed, flushedBefore] = [written - queued, this.#written - this.#queued];
    const wrote = this.#queued > 0 && flushed > flushedBefore;
    this.#silentLooks++;
    if (wrote && queued > 0 && written === this.#written) this.#pauseLooks = this.#silentLooks;
    if (wrote || read > this.#read) this.#silentLooks = 0;
    [this.#read, this.#written, this.#queued] = [read, written, queued];
    return (
      this.#silentLooks <
      Math.max(SILENT_LOOKS_MAX * patience, queued > 0 ? PAUSES_MAX * this.#pauseLooks : 0)
    );
  }
}
