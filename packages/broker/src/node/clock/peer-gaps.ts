import { ByteReader, ByteWriter } from '@seriatim/bytes';
import { FRAME_BROKER, type NodeId, type PeerTransport } from '@seriatim/multiraft';
import { GAPS_MAX, type Gap } from './time-gaps.ts';

/** Kind of a frame with the sender's gaps. */
export const FRAME_GAPS: number = FRAME_BROKER + 4;

const GAP_BYTES = 16;

/** Exchanges gaps with the peers. A node needs those that arose while it was away. */
export class PeerGaps {
  readonly #links: PeerTransport;
  readonly #own: () => readonly Gap[];
  /** Null: taken. */
  readonly #heard = new Map<NodeId, readonly Gap[] | null>();

  constructor(links: PeerTransport, own: () => readonly Gap[], onHeard: () => void) {
    this.#links = links;
    this.#own = own;
    links.onFrame((from, _channel, frame) => {
      if (frame[0] !== FRAME_GAPS || this.#heard.get(from) === null) return;
      const gaps = decode(frame);
      if (gaps.length === 0) return;
      this.#heard.set(from, gaps);
      onHeard();
    });
    links.onPeerState((peer, state) => state === 'up' && this.tell(peer));
  }

  tell(peer: NodeId): void {
    const gaps = this.#own();
    if (gaps.length === 0) return;
    const frame = new ByteWriter(1 + gaps.length * GAP_BYTES).u8(FRAME_GAPS);
    for (const [from, to] of gaps) frame.f64(from).f64(to);
    this.#links.send(peer, 'control', [frame.view()]);
  }

  /** Returns each peer's gaps only once. Joined gaps would grow if they went back and forth. */
  take(): readonly Gap[] {
    const gaps = [...this.#heard.values()].flatMap((heard) => heard ?? []);
    for (const peer of this.#heard.keys()) this.#heard.set(peer, null);
    return gaps;
  }
}

/** Returns no gaps for a malformed frame. */
function decode(frame: Uint8Array): readonly Gap[] {
  const length = (frame.length - 1) / GAP_BYTES;
  if (!Number.isInteger(length) || length > GAPS_MAX) return [];
  const reader = new ByteReader(frame, 1);
  const gaps = Array.from({ length }, (): Gap => [reader.f64(), reader.f64()]);
  return gaps.every(([from, to]) => from >= 0 && from < to && to <= Number.MAX_SAFE_INTEGER) ? gaps : [];
}
