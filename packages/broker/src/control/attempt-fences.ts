import { RefusalError } from '@seriatim/protocol';
import { GIVEN_UP_MAX } from '@seriatim/protocol/attempts';
import { FenceTable, fencedRefusal } from '../meta/fence-table.ts';
import { isBelowFloor } from '../meta/levels.ts';
import { CALL_KINDS, callPeer, type PeerCall, servePeer } from '../peer/call.ts';
import { binary, empty, list, text } from '../peer/codec.ts';
import { pause, pauseUnless, Waiters } from '../runtime/deadline.ts';
import type { ControlContext } from './context.ts';

const COMMAND_IDS_MAX = 1_024;
/** A command that is held up on its way is repeated after this time. */
const COMMAND_MILLISECONDS = 1_000;
const PAUSE_MILLISECONDS = 100;
const WAIT_MILLISECONDS_MAX = { send: 250, action: 2_000 };
const SHARE_MILLISECONDS = 100;

type Context = Pick<
  ControlContext,
  'alive' | 'calls' | 'clock' | 'fitness' | 'knownNodes' | 'node' | 'processToken' | 'state' | 'submit'
>;

/** Has another node keep and write these fences too. */
export const SHARE_FENCES: PeerCall<readonly string[], null> = {
  kind: CALL_KINDS.shareFences,
  request: binary(list(text)),
  answer: empty,
};

/** Writes fences into the meta log. It keeps trying also when no caller waits any more. */
export class AttemptFences {
  readonly #context: Context;
  readonly #stopping: AbortSignal;
  /** `#write` runs while there are any. */
  readonly #pending = new FenceTable();
  readonly #progress = new Waiters();
  #lastOwn = 0;

  constructor(context: Context, stopping: AbortSignal) {
    this.#context = context;
    this.#stopping = stopping;
    servePeer(context.calls, SHARE_FENCES, async (ids) => {
      this.hold(ids);
      return null;
    });
  }

  /** False at the gate, where the other nodes may not know fences. */
  get isEnabled(): boolean {
    return !isBelowFloor(this.#context.state);
  }

  /** The newest fences of actions that this node has not committed yet. */
  get uncommittedActions(): readonly string[] {
    return this.#pending.actions.slice(-GIVEN_UP_MAX);
  }

  /** An id for an attempt of this node. */
  newId(): string {
    return `${this.#context.processToken}/${++this.#lastOwn}`;
  }

  /** Null unless this node knows that one of the attempts is fenced. */
  refusalOf(ids: readonly string[]): RefusalError | null {
    return this.#pending.hasAny(ids) || this.#context.state.fences.hasAny(ids) ? fencedRefusal() : null;
  }

  /** Begins to fence the attempts. The other nodes do that too, because this one might stop. */
  add(ids: readonly string[]): void {
    const fresh = this.#missing(ids).filter((id) => !this.#pending.has(id));
    if (!this.isEnabled || fresh.length === 0) return;
    this.hold(fresh);
    void this.#share(fresh);
  }

  /** Like {@link add}, and waits a moment for a peer to hold the fences. It may end without one. */
  async addAndAwaitPeer(ids: readonly string[], deadline: number): Promise<void> {
    if (!this.isEnabled) return;
    const { clock } = this.#context;
    this.hold(ids);
    const left = Math.min(SHARE_MILLISECONDS, (deadline - clock.now()) / 2);
    await pause(clock, left, (resume) => void this.#share(this.#missing(ids)).then(resume));
  }

  /** Obeys and writes the fences, but shares none. Their sender has passed the gate. */
  hold(ids: readonly string[]): void {
    if (ids.length === 0) return;
    const isWriting = !this.#pending.isEmpty;
    this.#pending.add(this.#missing(ids));
    if (!isWriting) void this.#write();
  }

  /**
   * Like {@link add}, and waits until this node has applied the fences. Many calls must work
   * without the meta shard. So the wait is short, and ends when this node has a trouble. It then
   * falls back to {@link addAndAwaitPeer}.
   */
  async commit(ids: readonly string[], deadline: number, kind: 'send' | 'action'): Promise<void> {
    const { clock, fitness } = this.#context;
    const end = clock.now() + Math.min(WAIT_MILLISECONDS_MAX[kind], (deadline - clock.now()) / 2);
    this.add(ids);
    while (this.isEnabled && this.#missing(ids).length > 0) {
      if (clock.now() >= end || fitness.trouble !== null || this.#stopping.aborted)
        return this.addAndAwaitPeer(ids, deadline);
      await this.#progress.wait(clock, end - clock.now());
    }
  }

  /** Sends fences to the other nodes. Resolves when one has them, or when all calls have failed. */
  async #share(ids: readonly string[]): Promise<void> {
    const { alive, calls, clock, knownNodes, node } = this.#context;
    const deadline = clock.now() + COMMAND_MILLISECONDS;
    const others = knownNodes().filter((other) => other !== node && alive(other));
    await Promise.any(others.map((other) => callPeer(calls, other, SHARE_FENCES, ids, deadline))).catch(
      () => {},
    );
  }

  #missing(ids: readonly string[]): string[] {
    return ids.filter((id) => !this.#context.state.fences.has(id));
  }

  async #write(): Promise<void> {
    const { clock, submit } = this.#context;
    while (!this.#pending.isEmpty && !this.#stopping.aborted) {
      const ids = this.#pending.all.slice(0, COMMAND_IDS_MAX);
      try {
        // An attempt that ran out of time may have been applied since.
        if (this.#missing(ids).length > 0)
          await submit({ type: 'fenceAttempts', ids }, clock.now() + COMMAND_MILLISECONDS);
        for (const id of ids) this.#pending.delete(id);
      } catch (error) {
        if (!(error instanceof RefusalError)) throw error;
        await pauseUnless(clock, PAUSE_MILLISECONDS, this.#stopping);
      }
      this.#progress.wake();
    }
  }
}
