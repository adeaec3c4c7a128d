/** Makes sure that a node's copy of the meta state is current, without writing to the log. */

import { ByteReader, ByteWriter, DecodeError } from '@seriatim/bytes';
import { RefusalError } from '@seriatim/protocol';
import type { Index } from '@seriatim/raft';
import { CALL_KINDS, callPeer, type PeerCall, servePeer } from '../peer/call.ts';
import { empty } from '../peer/codec.ts';
import { before } from '../runtime/deadline.ts';
import { type MetaAccess, RETRY_MILLISECONDS, untilApplied } from './client.ts';

/**
 * A leader that does not answer in this time may be frozen. The leader known by then is asked next.
 */
const ANSWER_MILLISECONDS = 1_000;

/** Asks the meta leader for its applied index. The answer is one 64-bit float. */
export const META_INDEX: PeerCall<null, Index> = {
  kind: CALL_KINDS.metaIndex,
  request: empty,
  answer: {
    encode: (index) => [new ByteWriter(8).f64(index).view()],
    decode(bytes) {
      if (bytes.length === 8) return new ByteReader(bytes).f64() as Index;
      throw new DecodeError(`an index has 8 bytes, not ${bytes.length}`);
    },
  },
};

/**
 * Asks the meta leader for its applied index and waits until this node has applied it too. The
 * leader answers only after a quorum has confirmed that it still leads, so the answer covers
 * everything that was acknowledged before the question.
 */
export class MetaCatchUp {
  readonly #options: MetaAccess;
  /** The question under way, and the next one for all callers that came meanwhile. */
  #asking: Promise<Index | null> | null = null;
  #next: Promise<Index | null> | null = null;

  constructor(options: MetaAccess) {
    this.#options = options;
    servePeer(options.calls, META_INDEX, (_request, deadline) => this.#confirmedIndex(deadline));
  }

  /**
   * Resolves when this node's meta state shows everything that the cluster had acknowledged before
   * this call. Rejects with NOT_READY when that can't be confirmed by `deadline` (monotonic
   * milliseconds), and at once if this node has no quorum, or is behind and has a stalled disk.
   */
  async catchUp(deadline: number): Promise<void> {
    const { clock, fitness, leader } = this.#options;
    const notReady = (): RefusalError => unconfirmed(fitness.reason ?? 'try again');
    while (clock.now() < deadline && fitness.trouble !== 'no-quorum') {
      const index = await before(clock, deadline, this.#share(), notReady);
      if (index !== null) return untilApplied(this.#options, index, deadline, notReady);
      const left = deadline - clock.now();
      if (left > 0) await leader.changes.wait(clock, Math.min(left, RETRY_MILLISECONDS));
    }
    throw notReady();
  }

  /** Answers many callers with one question, which begins after each of them has called. */
  #share(): Promise<Index | null> {
    if (this.#asking === null) {
      this.#asking = this.#ask().finally(() => {
        this.#asking = null;
      });
      return this.#asking;
    }
    const again = (): Promise<Index | null> => {
      this.#next = null;
      return this.#share();
    };
    this.#next ??= this.#asking.then(again, again);
    return this.#next;
  }

  /** The leader's applied index; null: nobody could say. */
  async #ask(): Promise<Index | null> {
    const { clock, node, leader, calls } = this.#options;
    const deadline = clock.now() + ANSWER_MILLISECONDS;
    const to = leader.node;
    if (to === undefined) return null;
    try {
      if (to === node) return await this.#confirmedIndex(deadline);
      return await callPeer(calls, to, META_INDEX, null, deadline);
    } catch (error) {
      if (error instanceof RefusalError) return null;
      throw error;
    }
  }

  /** Rejects with NOT_LEADER when no quorum confirms by `deadline` that this node leads. */
  async #confirmedIndex(deadline: number): Promise<Index> {
    const { clock, shard, state } = this.#options;
    const notLeader = (): RefusalError =>
      new RefusalError('NOT_LEADER', `node ${this.#options.node} does not lead the meta shard`);
    const replica = shard();
    if (replica === undefined) throw notLeader();
    const confirmed = new Promise<boolean>((resolve) => replica.read(resolve));
    if (await before(clock, deadline, confirmed, notLeader)) return state.appliedIndex;
    throw notLeader();
  }
}

function unconfirmed(advice: string): RefusalError {
  return new RefusalError(
    'NOT_READY',
    `this node could not confirm in time that it knows all topics; ${advice}`,
  );
}
