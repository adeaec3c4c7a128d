import type { NodeId } from '@seriatim/multiraft';
import { RefusalError, type SmallCalls } from '@seriatim/protocol';
import { memberOf } from '../meta/membership.ts';
import { CALL_KINDS, callPeer, type PeerCall, servePeer } from '../peer/call.ts';
import { binary, empty, varint } from '../peer/codec.ts';
import type { ApiContext } from './context.ts';
import { addedBytes, type HeapBytes, NO_BYTES, presentBytes, sumOf } from './heap-estimate.ts';
import { AbsentError } from './look-up.ts';

/** From this percentage of the heap on, the rest is kept for what the node already serves. */
const USED_PERCENT_MAX = 75;
/** The same limit for the nodes that remain after the others have failed. */
const FAIL_OVER_PERCENT_MAX = 95;
/** A node always takes this many streams, so that it can work its backlog off. */
export const STREAMS_MIN = 1_024;
/** A node that does not answer within this time is assumed to have space. */
const ANSWER_MILLISECONDS = 250;

/** Asks a node for the percentage of its heap that is in use. */
export const HEAP_USE: PeerCall<null, number> = {
  kind: CALL_KINDS.heapUse,
  request: empty,
  answer: binary(varint),
};

interface Heap {
  /** From 0 to 1. */
  readonly usedPart: number;
  readonly bytesMax: number;
}

/**
 * Topics and streams have no fixed limit, but each takes memory. This guard refuses further ones
 * with OVERLOADED before they fill the heap or the node's budget. It needs {@link watch} first.
 */
export class HeapGuard {
  readonly #context: ApiContext;
  #heap: Heap | null = null;
  /** The estimate for the admitted calls that are under way. */
  #growingBytes: HeapBytes = NO_BYTES;

  constructor(context: ApiContext) {
    this.#context = context;
  }

  watch(heap: Heap): void {
    this.#heap = heap;
    servePeer(this.#context.calls, HEAP_USE, async () => this.#usedPercent);
  }

  /** Runs a call, unless it would add partitions or a subscription for which there is no space. */
  admit<T>(name: keyof SmallCalls, request: unknown, call: () => T | Promise<T>): T | Promise<T> {
    const bytes = this.#heap === null ? NO_BYTES : addedBytes(this.#context.state, name, request);
    return bytes.fixed + bytes.moving === 0 ? call() : this.#grow(bytes, call);
  }

  async #grow<T>(bytes: HeapBytes, call: () => T | Promise<T>): Promise<T> {
    await this.#checkMeasured();
    this.#checkEstimated(bytes);
    this.#growingBytes = sumOf(this.#growingBytes, bytes);
    try {
      return await call();
    } finally {
      this.#growingBytes = sumOf(this.#growingBytes, bytes, -1);
    }
  }

  /** Assumes that all nodes have this node's heap, equal shares, and as many calls under way. */
  #checkEstimated(added: HeapBytes): void {
    const { state } = this.#context;
    const nodes = state.nodes().length || 1;
    const heapBytes = this.#heap?.bytesMax ?? Number.POSITIVE_INFINITY;
    const { fixed, moving } = sumOf(sumOf(presentBytes(state), added), this.#growingBytes, nodes);
    const check = (serving: number, percentMax: number, when: string): void => {
      const percent = Math.floor((100 * (fixed / nodes + moving / serving)) / heapBytes);
      if (percent < percentMax) return;
      const message = `with this call, partitions and subscriptions would take about ${percent} % of each node's heap${when}, and the limit is ${percentMax} %; use fewer partitions, add nodes, or raise --max-old-space-size`;
      throw new AbsentError('OVERLOADED', message);
    };
    check(nodes, USED_PERCENT_MAX, '');
    const majority = Math.floor(nodes / 2) + 1;
    check(majority, FAIL_OVER_PERCENT_MAX, ` when only ${majority} nodes run`);
  }

  /** Checks the heaps of all nodes that can get partitions. So draining a full node helps. */
  async #checkMeasured(): Promise<void> {
    const { alive, memory, state } = this.#context;
    const isActive = (id: NodeId): boolean =>
      (memberOf(state.membership, id)?.state ?? 'active') === 'active';
    const nodes = state.nodes().filter(({ id }) => alive(id) && isActive(id));
    const uses = await Promise.all(nodes.map(async ({ id }) => ({ id, percent: await this.#ask(id) })));
    const full = uses.find(({ percent }) => percent >= USED_PERCENT_MAX);
    const what = 'partitions or subscriptions';
    const ids = nodes.map(({ id }) => id);
    const message =
      full === undefined ? memory?.complaintOf(ids, what) : complaint(full.id, full.percent, what);
    // This node may be behind, and what the call asks for may exist already.
    if (message) throw new AbsentError('OVERLOADED', message);
  }

  /** Checks a new stream of a reader or a consumer. The node has `others` besides it. */
  admitStream(others: number): void {
    if (others < STREAMS_MIN) return;
    const percent = this.#usedPercent;
    const { memory, node } = this.#context;
    const message =
      percent < USED_PERCENT_MAX
        ? memory?.complaintOf([node], 'streams')
        : complaint(node, percent, 'streams');
    if (message) throw new RefusalError('OVERLOADED', message);
  }

  get #usedPercent(): number {
    return Math.floor(100 * (this.#heap?.usedPart ?? 0));
  }

  async #ask(id: NodeId): Promise<number> {
    const { calls, clock, node } = this.#context;
    if (id === node) return this.#usedPercent;
    return callPeer(calls, id, HEAP_USE, null, clock.now() + ANSWER_MILLISECONDS).catch(() => 0);
  }
}

const complaint = (node: NodeId, percent: number, what: string): string =>
  `node ${node} uses ${percent} % of its heap, and takes no further ${what} from ${USED_PERCENT_MAX} % on; remove some, add a node and drain this one, or raise --max-old-space-size`;
