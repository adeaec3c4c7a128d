import type { Clock, NodeId } from '@seriatim/multiraft';
import { Waiters } from '../runtime/deadline.ts';

/** What keeps a node from finishing calls. The texts follow "this node". */
export const TROUBLES = {
  'no-quorum': 'reaches no majority of the nodes',
  'stalled-disk': 'waits for its disk',
} as const;

export type Trouble = keyof typeof TROUBLES;

interface Condition {
  readonly trouble: Trouble | null;
  /** This must be a new set if it has other nodes than before. */
  readonly silent: ReadonlySet<NodeId>;
  /** A slow disk is no trouble, but it keeps leaders away. */
  readonly isDiskSlow: boolean;
}

/** After its last trouble or slow write, a node gets no leaders for this long. */
const PROBATION_MILLISECONDS = 10_000;

/**
 * Whether this node can finish calls, and which other nodes answer it. Whatever waits for the
 * cluster gives up at once when there is a trouble, so that the client asks another node.
 */
export class Fitness {
  readonly #clock: Clock;
  readonly #listeners = new Set<() => void>();
  #trouble: Trouble | null = null;
  #silent: ReadonlySet<NodeId> = new Set();
  #isDiskSlow = false;
  #recoveredAt = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get trouble(): Trouble | null {
    return this.#trouble;
  }

  /** The trouble as a sentence for a refusal; null: there is none. */
  get reason(): string | null {
    return this.#trouble === null ? null : `this node ${TROUBLES[this.#trouble]}; ask another node`;
  }

  /** True if the node has been well for long enough to get leaders. */
  get isSteady(): boolean {
    return this.#isWell && this.#clock.now() - this.#recoveredAt >= PROBATION_MILLISECONDS;
  }

  get #isWell(): boolean {
    return this.#trouble === null && !this.#isDiskSlow;
  }

  /** True if the node has stopped answering this node's heartbeats. */
  isSilent(node: NodeId): boolean {
    return this.#silent.has(node);
  }

  /** What is left out stays as it is. */
  update({
    trouble = this.#trouble,
    silent = this.#silent,
    isDiskSlow = this.#isDiskSlow,
  }: Partial<Condition>): void {
    if (!this.#isWell) this.#recoveredAt = this.#clock.now();
    this.#isDiskSlow = isDiskSlow;
    if (trouble === this.#trouble && silent === this.#silent) return;
    this.#trouble = trouble;
    this.#silent = silent;
    for (const listener of [...this.#listeners]) listener();
  }

  /** Calls `listener` after each change. The returned function removes it. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Resolves when there is no trouble, at `deadline`, or when `signal` aborts. */
  async untilWell(deadline: number, signal?: AbortSignal): Promise<void> {
    const clock = this.#clock;
    const changes = new Waiters();
    const wake = (): void => changes.wake();
    const end = this.onChange(wake);
    signal?.addEventListener('abort', wake);
    while (this.#trouble !== null && clock.now() < deadline && signal?.aborted !== true)
      await changes.wait(clock, deadline - clock.now());
    signal?.removeEventListener('abort', wake);
    end();
  }
}
