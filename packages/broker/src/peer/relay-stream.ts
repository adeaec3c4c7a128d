import type { NodeId } from '@seriatim/multiraft';
import type { RefusalError } from '@seriatim/protocol';
import { readRefusal, writeRefusal } from './peer-calls.ts';

/** A window starts small and grows with what the reader takes, so an unread stream costs little. */
const WINDOW_BYTES_MIN: number = 32 * 1024;
const WINDOW_BYTES_MAX: number = 1024 * 1024;
/** What a frame counts beside its body, so that empty messages fill a window too. */
const FRAME_BYTES = 64;
const NOTHING: Buffer = Buffer.alloc(0);

/** The index of a type is its number on the wire. */
export const FRAME_TYPES = ['open', 'message', 'ready', 'full', 'half-close', 'shut-down', 'end'] as const;

/** A piece of a relayed stream. `ready` and `full` say whether the reader takes more. */
export interface RelayFrame {
  readonly stream: string;
  readonly type: (typeof FRAME_TYPES)[number];
  /** With `ready` and `full`: the cost of the messages that arrived since the last such frame. */
  readonly taken: number;
  /** Who opens the stream, a message, or the refusal that ends the stream. */
  readonly body: Buffer;
}

/** The bytes that a frame with this body counts in a window and in a call. */
export const costOf = (body: Buffer): number => body.length + FRAME_BYTES;

/** Hears what the other end of a stream does. */
export interface RelayListener {
  /** Returns false if the reader is full until it calls {@link RelayStream.drained}. */
  message(bytes: Buffer): boolean;
  /** The writer must wait, or may go on. */
  writable(isWritable: boolean): void;
  signal?(type: 'half-close' | 'shut-down'): void;
  /** The other end has ended the stream, or is lost. */
  ended(refusal: RefusalError | null): void;
}

/** What a stream needs of its link. */
interface Link {
  /** The largest window that each stream may have now, bytes. */
  readonly share: () => number;
  /** The stream has frames to send. */
  readonly wake: () => void;
}

/**
 * One end of a relayed stream. Both ends work alike. As with a socket, `write` never drops a
 * message: it returns false when the writer must wait.
 */
export class RelayStream {
  readonly id: string;
  /** The link takes its frames from here. */
  readonly unsent: RelayFrame[] = [];
  listener: RelayListener | null = null;
  readonly #link: Link;
  /** Bytes that were written, and that the other end has not confirmed. */
  #unconfirmed = 0;
  #window = WINDOW_BYTES_MIN;
  /** Bytes that have arrived, and that this end has not confirmed. */
  #taken = 0;
  #reader: 'ready' | 'full' = 'ready';
  #otherReader: 'ready' | 'full' = 'ready';
  #phase: 'open' | 'waiting' | 'ended' = 'open';

  constructor(id: string, link: Link) {
    this.id = id;
    this.#link = link;
  }

  write(bytes: Buffer): boolean {
    this.send('message', bytes);
    this.#unconfirmed += costOf(bytes);
    this.#checkSpace();
    return this.#phase === 'open';
  }

  /** This end's reader takes messages again. */
  drained(): void {
    if (this.#reader === 'ready') return;
    this.#reader = 'ready';
    this.tellState();
  }

  /** Ends the stream after the frames that wait. The listener hears nothing more. */
  end(refusal: unknown): void {
    this.send('end', refusal === null ? NOTHING : writeRefusal(refusal));
    this.#phase = 'ended';
  }

  send(type: RelayFrame['type'], body: Buffer = NOTHING, taken = 0): void {
    if (this.#phase === 'ended') return;
    this.unsent.push({ stream: this.id, type, taken, body });
    this.#link.wake();
  }

  tellState(): void {
    this.send(this.#reader, NOTHING, this.#taken);
    this.#taken = 0;
  }

  receive({ type, taken, body }: RelayFrame, from: NodeId): void {
    if (this.#phase === 'ended' || type === 'open') return;
    if (type === 'message') this.#take(body);
    else if (type === 'ready' || type === 'full') this.#confirm(type, taken);
    else if (type === 'end') this.close(body.length === 0 ? null : readRefusal(body, from));
    else this.listener?.signal?.(type);
  }

  /** The other end is gone. */
  close(refusal: RefusalError | null): void {
    if (this.#phase === 'ended') return;
    this.#phase = 'ended';
    this.listener?.ended(refusal);
  }

  #checkSpace(): void {
    const window = Math.max(WINDOW_BYTES_MIN, Math.min(this.#window, this.#link.share()));
    const phase = this.#otherReader === 'ready' && this.#unconfirmed < window ? 'open' : 'waiting';
    if (this.#phase === 'ended' || this.#phase === phase) return;
    this.#phase = phase;
    this.listener?.writable(phase === 'open');
  }

  #take(bytes: Buffer): void {
    const before = this.#reader;
    this.#taken += costOf(bytes);
    if (this.listener?.message(bytes) === false) this.#reader = 'full';
    // The writer hears of a full reader at once. A silent consumer must get no further groups.
    if (this.#reader !== before || this.#taken >= WINDOW_BYTES_MIN / 2) this.tellState();
  }

  #confirm(reader: 'ready' | 'full', taken: number): void {
    this.#otherReader = reader;
    this.#unconfirmed -= taken;
    this.#window = Math.min(WINDOW_BYTES_MAX, this.#window + taken);
    this.#checkSpace();
  }
}
