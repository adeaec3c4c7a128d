import { ByteReader, ByteWriter } from '@seriatim/bytes';
import { type Clock, FRAME_BROKER, type NodeId, type PeerTransport } from '@seriatim/multiraft';

/** Kind of a frame that says what time it is at the sender. */
export const FRAME_TIME: number = FRAME_BROKER + 3;
/** Farthest that this node's clock may be from the median. */
export const SKEW_MILLISECONDS_MAX = 10_000;

const TELL_MILLISECONDS = 5_000;
/** What a peer said counts for this long. */
const FRESH_MILLISECONDS = 20_000;
const FRAME_BYTES = 9;

interface Heard {
  readonly offset: number;
  readonly at: number;
}

/**
 * Compares this node's wall clock with its peers'. Decisions by age (retention, expiry) wait while
 * this clock is more than {@link SKEW_MILLISECONDS_MAX} from the median. One wrong clock must not
 * throw records away.
 */
export class PeerClocks {
  readonly #transport: PeerTransport;
  readonly #clock: Clock;
  readonly #peers: () => Iterable<NodeId>;
  readonly #heard = new Map<NodeId, Heard>();
  #cancel: (() => void) | null = null;

  constructor(transport: PeerTransport, clock: Clock, peers: () => Iterable<NodeId>) {
    this.#transport = transport;
    this.#clock = clock;
    this.#peers = peers;
    transport.onFrame((from, _channel, frame) => {
      if (frame[0] !== FRAME_TIME || frame.length !== FRAME_BYTES) return;
      const offset = new ByteReader(frame, 1).f64() - clock.wallTime();
      if (Number.isFinite(offset)) this.#heard.set(from, { offset, at: clock.now() });
    });
  }

  /** Tells the peers the time now and again, until {@link stop}. */
  start(): void {
    const frame = new ByteWriter(FRAME_BYTES).u8(FRAME_TIME).f64(this.#clock.wallTime()).view();
    for (const peer of this.#peers()) this.#transport.send(peer, 'control', [frame]);
    this.#cancel = this.#clock.after(TELL_MILLISECONDS, () => this.start());
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = null;
  }

  /**
   * How far the median clock is ahead of this node's clock, milliseconds. The median covers this
   * node and the peers heard lately.
   */
  skewMilliseconds(): number {
    const since = this.#clock.now() - FRESH_MILLISECONDS;
    const offsets = [0];
    for (const { offset, at } of this.#heard.values()) if (at >= since) offsets.push(offset);
    offsets.sort((left, right) => left - right);
    const middle = Math.floor(offsets.length / 2);
    const upper = offsets[middle] ?? 0;
    return offsets.length % 2 === 1 ? upper : ((offsets[middle - 1] ?? 0) + upper) / 2;
  }

  /** True while decisions by age are safe. */
  trusted(): boolean {
    return Math.abs(this.skewMilliseconds()) <= SKEW_MILLISECONDS_MAX;
  }
}
