import { ByteReader, ByteWriter } from '@seriatim/bytes';
import { type Clock, FRAME_BROKER, type NodeId, type PeerTransport } from '@seriatim/multiraft';
import { SKEW_MILLISECONDS_MAX } from '../contracts/node-time.ts';

/** Kind of a frame that says what time it is at the sender. */
export const FRAME_TIME: number = FRAME_BROKER + 3;

/** What a peer said counts for this long. */
const FRESH_MILLISECONDS = 20_000;
/** A jump of the machine's clock is believed when it has lasted this long. */
const SUSPICION_MILLISECONDS = 60_000;
const FRAME_BYTES = 9;

/** What {@link PeerClocks} needs of its node. */
export interface PeerClocksOptions {
  readonly node: NodeId;
  readonly links: PeerTransport;
  /** The machine's clock. */
  readonly clock: Clock;
  /** True: a jump of the machine's clock is believed at once. */
  readonly isTrusted: boolean;
  /** Called when a peer has told its time. */
  readonly onHeard: () => void;
}

/**
 * Reads the clocks of this node and its peers. A reading is an *origin*: what that clock showed
 * when this node's monotonic clock was at 0. So a jump of this node's wall clock changes no reading
 * of a peer.
 */
export class PeerClocks {
  readonly #options: PeerClocksOptions;
  readonly #heard = new Map<NodeId, { readonly origin: number; readonly at: number }>();
  /** The origin of the machine's clock, without a jump that is under suspicion. */
  #own: number;
  #jumpedAt: number | null = null;

  constructor(options: PeerClocksOptions) {
    const { clock, links, onHeard } = options;
    this.#options = options;
    this.#own = clock.wallTime() - clock.now();
    links.onFrame((from, _channel, frame) => {
      if (frame[0] !== FRAME_TIME || frame.length !== FRAME_BYTES) return;
      const time = new ByteReader(frame, 1).f64();
      if (!Number.isSafeInteger(time) || time < 0) return;
      this.#heard.set(from, { origin: time - clock.now(), at: clock.now() });
      onHeard();
    });
    links.onPeerState((peer, state) => (state === 'up' ? this.tell(peer) : this.#heard.delete(peer)));
  }

  tell(peer: NodeId): void {
    const { clock, links } = this.#options;
    const time = Math.round(this.#own + clock.now());
    links.send(peer, 'control', [new ByteWriter(FRAME_BYTES).u8(FRAME_TIME).f64(time).view()]);
  }

  /** The origins of this node's clock, and of the peers that were heard lately. */
  read(): ReadonlyMap<NodeId, number> {
    const { clock, isTrusted, node } = this.#options;
    const now = clock.now();
    const origins = new Map<NodeId, number>();
    for (const [peer, { origin, at }] of this.#heard) {
      if (now - at <= FRESH_MILLISECONDS) origins.set(peer, origin);
    }
    const shown = clock.wallTime() - now;
    const isPlausible = [this.#own, ...origins.values()].some((origin) => agree(origin, shown));
    this.#jumpedAt ??= now;
    if (isPlausible || isTrusted || now - this.#jumpedAt >= SUSPICION_MILLISECONDS) {
      this.#own = shown;
      this.#jumpedAt = null;
    }
    return origins.set(node, this.#own);
  }
}

export function agree(one: number, other: number): boolean {
  return Math.abs(one - other) <= SKEW_MILLISECONDS_MAX;
}

/** Returns the readings that are part of any `majority` readings that all agree, sorted. */
export function agreeing(readings: Iterable<number>, majority: number): readonly number[] {
  const sorted = [...readings].sort((a, b) => a - b);
  const beginsMajority = (low: number, at: number): boolean =>
    agree(low, sorted[at + majority - 1] ?? Number.POSITIVE_INFINITY);
  const first = sorted.findIndex(beginsMajority);
  return first < 0 ? [] : sorted.slice(first, sorted.findLastIndex(beginsMajority) + majority);
}
