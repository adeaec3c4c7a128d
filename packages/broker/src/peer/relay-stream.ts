import type { NodeId } from '@seriatim/multiraft';
import type { RefusalError } from '@seriatim/protocol';
import { readRefusal, writeRefusal } from './peer-calls.ts';

/** A window starts small and grows with what the reader takes, so an unread stream costs little. */
const WINDOW_BYTES_MIN: number = 32 * 1024;
const WINDOW_BYTES_MAX: number = 1024 * 1024;
const NOTHING: Buffer = Buffer.alloc(0);

/** The index of a type is its number on the wire. `ready` and `full` describe the reader. */
export const FRAME_TYPES = ['open', 'message', 'ready', 'full', 'half-close', 'shut-down', 'end'] as const;

export interface RelayFrame {
  readonly stream: string;
  readonly type: (typeof FRAME_TYPES)[number];
  /** With `ready` and `full`: the cost of the messages that arrived since the last such frame. */
  readonly taken: number;
  /** Who opens the stream, a message, or the refusal that ends the stream. */
  readonly body: Buffer;
}

/** The bytes that a frame counts. Empty messages must fill a window too. */
export const costOf = (body: Buffer): number => body.length + 64;

interface Listener {
  /** Returns false if the reader is full until it tells the stream that it is ready. */
  message(bytes: Buffer): unknown;
  writable(isWritable: boolean): void;
  signal?(type: 'half-close' | 'shut-down'): void;
  /** Called once. `refusal` says why the other end has ended the stream, or is lost. */
  ended(refusal: RefusalError | null): void;
}

type Link = { readonly isFull: boolean; send(frame: RelayFrame): void };

/** One end of a relayed stream. Both ends work alike. */
export class RelayStream {
  listener: Listener | null = null;
  readonly #id: string;
  readonly #link: Link;
  #window = WINDOW_BYTES_MIN;
  /** Bytes that were written, and that the other end has not confirmed. */
  #unconfirmed = 0;
  /** Bytes that have arrived, and that this end has not confirmed. */
  #taken = 0;
  #reader: 'ready' | 'full' = 'ready';
  #otherReader: 'ready' | 'full' = 'ready';
  #phase: 'open' | 'waiting' | 'ended' = 'open';

  constructor(id: string, link: Link) {
    this.#id = id;
    this.#link = link;
  }

  /** Like a socket, it never drops a message. It returns false if the writer must wait. */
  write(bytes: Buffer): boolean {
    this.send('message', bytes);
    this.#unconfirmed += costOf(bytes);
    this.#checkSpace();
    return this.#phase === 'open';
  }

  /** Ends the stream after the frames that wait. */
  end(refusal: unknown): void {
    this.send('end', refusal === null ? NOTHING : writeRefusal(refusal));
    this.close(null);
  }

  send(type: RelayFrame['type'], body: Buffer = NOTHING, taken = 0): void {
    if (this.#phase !== 'ended') this.#link.send({ stream: this.#id, type, taken, body });
  }

  /** Tells the other end whether this end takes more messages, and confirms those that it has. */
  tellReader(reader: 'ready' | 'full' = this.#reader): void {
    this.#reader = reader;
    this.send(reader, NOTHING, this.#taken);
    this.#taken = 0;
  }

  receive({ type, taken, body }: RelayFrame, from: NodeId): void {
    if (this.#phase === 'ended' || type === 'open') return;
    if (type === 'message') this.#take(body);
    else if (type === 'ready' || type === 'full') this.#confirm(type, taken);
    else if (type === 'end') this.close(body.length === 0 ? null : readRefusal(body, from));
    else this.listener?.signal?.(type);
  }

  close(refusal: RefusalError | null): void {
    if (this.#phase === 'ended') return;
    this.#phase = 'ended';
    this.listener?.ended(refusal);
  }

  #take(bytes: Buffer): void {
    this.#taken += costOf(bytes);
    // The writer hears of a full reader at once. A silent consumer must get no further groups.
    if (this.listener?.message(bytes) === false && this.#reader === 'ready') this.tellReader('full');
    else if (this.#taken >= WINDOW_BYTES_MIN / 2) this.tellReader();
  }

  #confirm(reader: 'ready' | 'full', taken: number): void {
    this.#otherReader = reader;
    this.#unconfirmed -= taken;
    this.#window = Math.min(WINDOW_BYTES_MAX, this.#window + taken);
    this.#checkSpace();
  }

  #checkSpace(): void {
    const hasSpace = this.#otherReader === 'ready' && this.#unconfirmed < this.#window && !this.#link.isFull;
    if (this.#phase !== (hasSpace ? 'waiting' : 'open')) return;
    this.#phase = hasSpace ? 'open' : 'waiting';
    this.listener?.writable(hasSpace);
  }
}
