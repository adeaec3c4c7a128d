import { NO_REPLICA, type Raft, type Refusal, type ReplicaId } from '@seriatim/raft';
import type { StateMachine } from './ports.ts';

/**
 * - `none`: No transfer is planned.
 * - `preparing`: The state machine finishes its work. The core still takes proposals.
 * - `transferring`: The core transfers, and gives up after an election timeout.
 */
type Phase = 'none' | 'preparing' | 'transferring';

/** Lets a leader's state machine prepare before the core transfers the leadership. */
export class PlannedTransfer {
  readonly #core: Raft;
  readonly #stateMachine: Pick<StateMachine, 'prepareTransfer'>;
  readonly #begin: (to: ReplicaId) => Refusal | null;
  #phase: Phase = 'none';
  #to: ReplicaId = NO_REPLICA;
  #onEnd: (() => void) | undefined;

  /** `begin` starts the core's transfer. */
  constructor(
    core: Raft,
    stateMachine: Pick<StateMachine, 'prepareTransfer'>,
    begin: (to: ReplicaId) => Refusal | null,
  ) {
    this.#core = core;
    this.#stateMachine = stateMachine;
    this.#begin = begin;
  }

  get isUnderWay(): boolean {
    return this.#phase !== 'none';
  }

  /** Returns null if the transfer, or its preparation, has begun. */
  request(to: ReplicaId): Refusal | null {
    this.review();
    if (this.isUnderWay) return to === this.#to ? null : 'transferring';
    const refusal = this.#core.checkTransfer(to);
    if (refusal !== null) return refusal;
    this.#to = to;
    this.#phase = 'preparing';
    this.#onEnd = this.#stateMachine.prepareTransfer?.(() => this.#transfer());
    if (this.#onEnd === undefined) this.#transfer();
    return null;
  }

  /** Call it after each tick. Lets the state machine continue if the core has given up. */
  review(): void {
    if (this.#phase === 'transferring' && !this.#core.isTransferring) this.end();
  }

  /** Call it when the leadership has ended. */
  end(): void {
    const onEnd = this.#onEnd;
    this.#phase = 'none';
    this.#onEnd = undefined;
    onEnd?.();
  }

  #transfer(): void {
    this.#phase = 'transferring';
    if (this.#begin(this.#to) !== null) this.end();
  }
}
