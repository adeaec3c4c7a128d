import type { Socket } from 'node:net';
import type { Channel, NodeId, PeerState } from '@seriatim/multiraft';
import type { HostPort } from '../net/address.ts';
import { dial, type LinkIdentity } from './dial.ts';
import { FRAME_HEADER_BYTES, frameHeader } from './frame-reader.ts';
import type { PeerLimits } from './peer-limits.ts';

/**
 * Both sides send this frame so that the other one sees bytes arrive. All other kinds of frames
 * begin at 1.
 */
export const PROGRESS_FRAME: Uint8Array = new Uint8Array([0]);

/** What a link needs of its owner. */
export interface OutgoingLinkOptions {
  readonly to: NodeId;
  readonly channel: Channel;
  readonly limits: PeerLimits;
  /** host:port to dial, asked anew before each attempt. */
  readonly address: () => HostPort;
  readonly identity: (address: HostPort) => LinkIdentity;
  /** The link's state changed, or the reason why it is not up; that is for the log. */
  readonly onState: (state: PeerState, reason: string) => void;
}

/**
 * Below this many bytes the parts of a flush are joined to one buffer: one copy costs less than
 * many small writes.
 */
const JOIN_BYTES_MAX = 64 * 1024;

/**
 * One connection to one node for one channel. This side dials it, and dials again for as long as
 * the link lives. Only this side sends frames. The other side confirms that bytes arrive, so a
 * connection that hangs is noticed even if others to that node work.
 *
 * Call {@link OutgoingLink.open} once.
 */
export class OutgoingLink {
  readonly #options: OutgoingLinkOptions;
  #state: PeerState = 'down';
  #reason = '';
  #socket: Socket | null = null;
  /** With TLS, this is the socket below {@link #socket}. */
  #tcp: Socket | null = null;
  #accepted = false;
  #closed = false;
  #retry: NodeJS.Timeout | null = null;
  #backoff: number;
  #looks: NodeJS.Timeout | null = null;
  #looksWithoutProgress = 0;
  #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #flushPlanned = false;

  constructor(options: OutgoingLinkOptions) {
    this.#options = options;
    this.#backoff = options.limits.reconnectMilliseconds.min;
  }

  get state(): PeerState {
    return this.#state;
  }

  /** Dials now, even during the pause before the next attempt. */
  open(): void {
    if (this.#closed || this.#socket !== null) return;
    if (this.#retry !== null) clearTimeout(this.#retry);
    this.#retry = null;
    this.#dial();
  }

  close(): void {
    this.#closed = true;
    if (this.#retry !== null) clearTimeout(this.#retry);
    const socket = this.#socket;
    if (socket === null) return;
    if (this.#accepted) this.#flush();
    this.#release();
    socket.end();
    // Queued frames get a moment to leave. A peer that no longer reads must not keep this process
    // alive.
    setTimeout(() => socket.destroy(), 200).unref();
  }

  /**
   * Ends an open connection, and dials again. After an ordinary close, the system would go on
   * sending what it has queued, and a call could arrive long after its caller has given up.
   */
  reset(reason: string): void {
    if (!this.#accepted) return;
    this.#tcp?.resetAndDestroy();
    this.#lost(reason, false);
  }

  /** False: the frame was dropped. Large parts are never copied, so none may change afterwards. */
  send(parts: readonly Uint8Array[]): boolean {
    const socket = this.#socket;
    if (socket === null || !this.#accepted) return false;
    let length = 0;
    for (const part of parts) length += part.length;
    const { frameBytesMax, queueBytesMax } = this.#options.limits;
    if (length === 0 || length > frameBytesMax) return false;
    const queued = this.#waitingBytes + socket.writableLength;
    if (queued + length > queueBytesMax[this.#options.channel]) return false;
    this.#waiting.push(frameHeader(length), ...parts);
    this.#waitingBytes += length + FRAME_HEADER_BYTES;
    if (!this.#flushPlanned) {
      this.#flushPlanned = true;
      process.nextTick(() => this.#flush());
    }
    return true;
  }

  /** All frames of one turn of the event loop leave in one write. */
  #flush(): void {
    this.#flushPlanned = false;
    const parts = this.#waiting;
    const bytes = this.#waitingBytes;
    this.#waiting = [];
    this.#waitingBytes = 0;
    const socket = this.#socket;
    if (socket === null || parts.length === 0) return;
    if (bytes <= JOIN_BYTES_MAX) {
      socket.write(Buffer.concat(parts, bytes));
      return;
    }
    socket.cork();
    for (const part of parts) if (part.length > 0) socket.write(part);
    socket.uncork();
  }

  #dial(): void {
    const { limits, identity, to, channel } = this.#options;
    const address = this.#options.address();
    const { connectMilliseconds } = limits;
    let socket = dial(
      {
        to,
        purpose: channel,
        address,
        identity: identity(address),
        body: new Uint8Array(0),
        connectMilliseconds,
      },
      {
        accepted: (_body, accepted) => {
          if (this.#socket !== socket) return;
          socket = accepted;
          this.#socket = accepted;
          this.#accept();
        },
        frame: () => {
          this.#looksWithoutProgress = 0;
        },
        closed: (reason, gone) => {
          if (this.#socket === socket) this.#lost(reason, gone);
        },
      },
    );
    this.#socket = socket;
    this.#tcp = socket;
  }

  #accept(): void {
    const { limits } = this.#options;
    this.#accepted = true;
    this.#backoff = limits.reconnectMilliseconds.min;
    this.#looksWithoutProgress = 0;
    this.#looks = setInterval(() => this.#look(), limits.progressMilliseconds);
    this.#setState('up', '');
  }

  #lost(reason: string, gone: boolean): void {
    const wasAccepted = this.#accepted;
    this.#release();
    if (this.#closed) return;
    if (wasAccepted) {
      // Dial again at once. If the process was killed, its system refuses this attempt; if the
      // network is cut, nothing answers.
      this.#setState('down', reason);
      this.#dial();
    } else {
      this.#dialLater(gone ? 'refused' : 'down', reason);
    }
  }

  /**
   * Closes the connection if no bytes arrive on the other side. Counts looks, not elapsed time:
   * after a pause of this process there is only one.
   */
  #look(): void {
    const looks = this.#looksWithoutProgress++;
    if (looks >= this.#options.limits.looksWithoutProgressMax) {
      this.reset(`no bytes arrived on the other side in ${looks} looks`);
      return;
    }
    // An idle link must bring bytes over too.
    this.send([PROGRESS_FRAME]);
  }

  #dialLater(state: PeerState, reason: string): void {
    this.#setState(state, reason);
    const { max } = this.#options.limits.reconnectMilliseconds;
    this.#retry = setTimeout(() => {
      this.#retry = null;
      this.#dial();
    }, this.#backoff);
    this.#backoff = Math.min(max, this.#backoff * 2);
  }

  #release(): void {
    this.#socket = null;
    this.#tcp = null;
    this.#accepted = false;
    this.#waiting = [];
    this.#waitingBytes = 0;
    if (this.#looks !== null) clearInterval(this.#looks);
    this.#looks = null;
  }

  #setState(state: PeerState, reason: string): void {
    if (state === this.#state && reason === this.#reason) return;
    this.#state = state;
    this.#reason = reason;
    this.#options.onState(state, reason);
  }
}
