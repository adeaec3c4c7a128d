import type { Clock, Fate, Shard } from '@seriatim/multiraft';
import { NO_REPLICA, type ProposeResult } from '@seriatim/raft';
import { invariant } from '../../../runtime/invariant.ts';
import { Listeners } from '../../../runtime/listeners.ts';
import { Scope } from '../../../runtime/tasks/scope.ts';
import type { PartitionState } from '../../state/partition-state.ts';
import type { StateListener } from '../../state/state-listeners.ts';
import { committed } from './committed.ts';
import { notLeading } from './refusals.ts';

/** The result of a proposal outside a confirmed term. */
export const NOT_LEADER: ProposeResult = { type: 'refused', reason: 'notLeader', leader: NO_REPLICA };

/** Everything through which a leader acts on its replica. */
export interface TermPorts {
  /** Raft's number of the term, for simulations that watch it. */
  readonly number: number;
  readonly clock: Pick<Clock, 'after' | 'soon'>;
  readonly shard: Pick<Shard, 'propose' | 'read' | 'leadsForSure'>;
  readonly state: Pick<PartitionState, 'listen'>;
}

/**
 * The time in which this replica leads its partition, from the election to the step-down. The term
 * alone holds the leadership: all parts of the leader propose, confirm, listen and wait through it.
 * So nothing of them reaches the log after its end. Only the outcomes of entries in flight come
 * later: for their callers, and for the removal of routes.
 *
 * ```
 * elected ──▶ confirmed ──▶ ended
 *    └────────────────────────▲
 * ```
 *
 * An elected leader may lack entries of earlier terms in its state. It is confirmed when it has
 * applied the first entry of its own term. Only then can it propose.
 *
 * A leader can be replaced without knowing it. There are three ways to rule that out:
 * - {@link confirm} asks a quorum only if {@link leadsForSure} is false. Most calls use it.
 * - {@link askQuorum} always asks, and calls back without a promise.
 * - `confirmBy` always asks, has a deadline, and also serves a leader that is only elected.
 */
export class Term extends Scope {
  /** The term itself, or the term that this one is a {@link portion} of. */
  readonly whole: Term;
  readonly #ports: TermPorts;
  readonly #confirmListeners = new Listeners();
  /** Only that of the whole term counts. */
  #wasConfirmed = false;

  constructor(ports: TermPorts, whole?: Term) {
    super(ports.clock);
    this.#ports = ports;
    this.whole = whole ?? this;
  }

  /** True from the confirmation to the end. */
  get isConfirmed(): boolean {
    return this.whole.#wasConfirmed && !this.whole.ended && !this.ended;
  }

  /** Call it when the replica has applied the first entry of this term. */
  becomeConfirmed(): void {
    invariant(this.whole === this && !this.ended, 'only a whole term that lasts can be confirmed');
    if (this.#wasConfirmed) return;
    this.#wasConfirmed = true;
    this.#confirmListeners.notify();
  }

  /** Calls `start` at the confirmation. Parts start in the order in which they were made. */
  onConfirmed(start: () => void): void {
    invariant(!this.whole.#wasConfirmed, 'a part that starts with the term is made at the election');
    this.#confirmListeners.add(start);
  }

  /**
   * A term for a part that can end earlier than its leader, as a subscription can. The ports
   * end only with the whole term, so the tasks of such a part put {@link wait} around them.
   */
  portion(): Term {
    invariant(this.isConfirmed, 'only a confirmed term has portions');
    const portion = new Term(this.#ports, this.whole);
    portion.onEnd(this.onEnd(() => portion.end()));
    return portion;
  }

  /** Listens to the replica's state until the end. */
  listen(listener: StateListener): void {
    this.onEnd(this.#ports.state.listen(listener));
  }

  /** A listener's task waits here first: nothing may be proposed while an entry is applied. */
  afterEntry(): Promise<void> {
    return this.wait(Promise.resolve());
  }

  /**
   * Like Shard.propose. `settle` can be called after the end, because a caller might still wait for
   * the outcome.
   */
  propose(data: Uint8Array, settle?: (fate: Fate) => void): ProposeResult {
    if (!this.isConfirmed) return NOT_LEADER;
    return this.#ports.shard.propose(data, (fate) => {
      // The leadership is lost, even if the replica was not told yet. Nothing may build on the
      // entries in flight.
      if (fate.type !== 'applied') this.whole.end();
      settle?.(fate);
    });
  }

  /**
   * Proposes a command, and waits until it is applied. Rejects as {@link committed} says.
   * `onApplied` runs before any later entry is applied, but not after the end.
   */
  async commit(data: Uint8Array, onApplied?: () => void): Promise<void> {
    this.check();
    const propose = (settle: (fate: Fate) => void): ProposeResult =>
      this.propose(data, (fate) => {
        if (!this.ended) onApplied?.();
        settle(fate);
      });
    await this.wait(committed(propose));
  }

  /** Like {@link commit}, but waits beyond the end, since the next leader may commit it. */
  async commitForCaller(data: Uint8Array): Promise<void> {
    await committed((settle) => this.propose(data, settle));
  }

  /** True if no other replica can lead at this moment. It asks nobody. */
  leadsForSure(): boolean {
    return this.isConfirmed && this.#ports.shard.leadsForSure();
  }

  /** Asks a quorum whether this replica still leads. The answer can come after the end. */
  askQuorum(done: (confirmed: boolean) => void): void {
    if (this.ended) done(false);
    else this.#ports.shard.read(done);
  }

  /** Resolves when it is certain that this term lasts. Rejects with NOT_LEADER, or as a wait. */
  async confirm(): Promise<void> {
    this.check();
    if (!this.isConfirmed) throw notLeading();
    if (this.leadsForSure()) return;
    if (!(await this.wait(new Promise<boolean>((resolve) => this.askQuorum(resolve))))) throw notLeading();
  }
}
