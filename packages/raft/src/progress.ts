import { higher, shift, ZERO_INDEX } from './position.ts';
import type { Index, ReplicaId } from './types.ts';

/** How a leader sends to a member (see {@link Progress}). */
export type ProgressState = 'probe' | 'replicate' | 'snapshot';

interface Inflight {
  readonly last: Index;
  readonly bytes: number;
}

/**
 * What a leader knows of one other member.
 *
 * - `probe`: the match is not known. One append is sent; the next one waits for an answer to it or
 *   to a later heartbeat.
 * - `replicate`: appends go out ahead of their answers, within the limits in flight.
 * - `snapshot`: the member needs entries that the log no longer has. Nothing is sent until it has
 *   an image.
 *
 * `match < next` always. In state `replicate`, the entries in between are on their way.
 */
export class Progress {
  readonly replica: ReplicaId;
  state: ProgressState = 'probe';
  /** Highest index known to be durable there and equal to the leader's. */
  match: Index = ZERO_INDEX;
  next: Index;
  /** In state `probe`: the next append has to wait for an answer from the member. */
  waiting = false;
  /**
   * Newest confirmation round when the last append left. An answer to a later round means that the
   * append should have been answered by now.
   */
  probeRound = 0;
  /** Needs entries that are no longer in memory. */
  wantsEntries = false;
  /** Tick at which the member's last answer in this term came. */
  heardAt: number;
  /** Highest confirmation round answered. */
  round = 0;
  /** The member's last heartbeat answer declined; see {@link Raft.decline}. */
  declines = false;
  /** The quorum did not need the member's last answer, so its entries may wait. */
  spare = false;
  /** Entries up to this index must not wait, even if the member is spare. */
  sendUpTo: Index = ZERO_INDEX;
  /** Highest commit index that the member was told. */
  commitTold: Index = ZERO_INDEX;
  /**
   * In state `snapshot`: tick at which the image was delivered, so that an answer is due. Infinity:
   * the image is not delivered yet.
   */
  imageSentAt: number = Number.POSITIVE_INFINITY;

  #inflight: Inflight[] = [];
  #inflightBytes = 0;

  constructor(replica: ReplicaId, next: Index, now: number) {
    this.replica = replica;
    this.next = next;
    this.heardAt = now;
  }

  /** Appends on their way. */
  get inflightMessages(): number {
    return this.#inflight.length;
  }

  /** Bytes on their way. */
  get inflightBytes(): number {
    return this.#inflightBytes;
  }

  /** Probes from `next` on, but never below what is known to match. */
  becomeProbe(next: Index): void {
    this.state = 'probe';
    this.next = higher(next, shift(this.match, 1));
    this.waiting = false;
    this.#clear();
  }

  becomeReplicate(): void {
    this.state = 'replicate';
    this.next = shift(this.match, 1);
    this.#clear();
  }

  becomeSnapshot(): void {
    this.state = 'snapshot';
    this.#clear();
  }

  /** An append that ends with `last` goes out. */
  sent(last: Index, bytes: number): void {
    if (this.state === 'probe') {
      this.waiting = true;
      return;
    }
    this.next = shift(last, 1);
    this.#inflight.push({ last, bytes });
    this.#inflightBytes += bytes;
  }

  /** The member has everything up to `index`. Returns true if that was not known before. */
  acknowledged(index: Index): boolean {
    this.waiting = false;
    let count = 0;
    for (const inflight of this.#inflight) {
      if (inflight.last > index) {
        break;
      }
      this.#inflightBytes -= inflight.bytes;
      count++;
    }
    if (count > 0) {
      this.#inflight.splice(0, count);
    }
    if (index <= this.match) {
      return false;
    }
    this.match = index;
    this.next = higher(this.next, shift(index, 1));
    return true;
  }

  /** True when a refusal is for an open append. `refused` is the previous index of that append. */
  isOpen(refused: Index): boolean {
    if (this.state === 'probe') {
      return refused === this.next - 1;
    }
    return this.state === 'replicate' && refused > this.match && refused < this.next;
  }

  #clear(): void {
    this.wantsEntries = false;
    this.imageSentAt = Number.POSITIVE_INFINITY;
    this.#inflight = [];
    this.#inflightBytes = 0;
  }
}
