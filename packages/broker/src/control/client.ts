/**
 * Sends commands to the meta shard from any node, and waits until the local replica shows their
 * effect.
 */

import { type Fate, type NodeId, ownBytes, type Shard } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { Attempts } from '@seriatim/protocol/attempts';
import type { Index, Pace, ProposeResult } from '@seriatim/raft';
import type { ConfirmWaiting } from '../contracts/confirm-waiting.ts';
import type { NodeContext } from '../contracts/context.ts';
import {
  type AppliedCommand,
  decodeApplied,
  decodeCommand,
  encodeApplied,
  encodeCommand,
} from '../meta/command-codec.ts';
import type { MetaCommand, MetaResult } from '../meta/execute.ts';
import { attemptId, type Fencing, givenUpIds } from '../meta/fence-table.ts';
import { isBelowFloor } from '../meta/levels.ts';
import type { Refused } from '../meta/model.ts';
import type { MetaState } from '../meta/state.ts';
import { CALL_KINDS, callPeer, type PeerCall, servePeer } from '../peer/call.ts';
import { opaque } from '../peer/codec.ts';
import { before, Waiters } from '../runtime/deadline.ts';
import type { MetaLeader } from './meta-leader.ts';

/** Forwards a command to the meta leader, with the bytes that go into the log. */
export const META_COMMAND: PeerCall<Uint8Array, AppliedCommand> = {
  kind: CALL_KINDS.metaCommand,
  request: opaque,
  answer: {
    encode: (applied) => [encodeApplied(applied)],
    decode: (bytes, from) => decodeApplied(from, bytes),
  },
};

/** How a node reaches the meta shard. */
export interface MetaAccess extends Pick<NodeContext, 'node' | 'clock' | 'calls' | 'fitness'> {
  readonly state: MetaState;
  readonly leader: MetaLeader;
  /** The local replica of the meta shard; undefined while it is not open. */
  readonly shard: () => Shard | undefined;
}

/** What the client needs of its node. */
export interface MetaClientOptions extends MetaAccess, Pick<NodeContext, 'processToken'> {
  /** Most commands of this node that are under way (4,096). More are refused as OVERLOADED. */
  readonly commandsMax?: number;
}

/** Pause before the leader is asked again when nothing changed meanwhile. */
export const RETRY_MILLISECONDS = 50;

/** These name their epochs, or leave only a route or an id unused. So they need no fence. */
const HARMLESS_IF_LATE: ReadonlySet<MetaCommand['type']> = new Set([
  'assignRoutes',
  'sleepRoutes',
  'removeRoutes',
  'reserveProducerIds',
  'fenceAttempts',
]);

/** How a command is proposed. */
export interface Proposing extends Fencing {
  /** Called before each attempt. Its refusal must have the outcome unknown. */
  readonly confirmWaiting?: ConfirmWaiting | undefined;
  /** Counts only if this node leads meta. Default: `all`. */
  readonly pace?: Pace;
  /** Called in the step in which the local replica accepts the command, for each attempt. */
  readonly onAccepted?: (index: Index) => void;
}

type AttemptOutcome =
  | { readonly type: 'applied'; readonly applied: AppliedCommand }
  /** `unknown`: the command may still be applied. Otherwise it certainly was not. */
  | { readonly type: 'failed'; readonly unknown: boolean; readonly reason: string };

/**
 * Proposes a command here if this node leads meta. Otherwise forwards it to the leader, which never
 * forwards it again. A command may be applied twice without harm. So an attempt with an
 * unknown outcome is repeated until the deadline, or until this node has a trouble. The repeat
 * fences that attempt, which could otherwise undo a later command.
 */
export class MetaClient {
  readonly #options: MetaClientOptions;
  readonly #commandsMax: number;
  readonly #attempts: Attempts;
  #underWay = 0;
  #stopped = false;

  constructor(options: MetaClientOptions) {
    this.#options = options;
    this.#commandsMax = options.commandsMax ?? 4_096;
    this.#attempts = new Attempts(options.processToken);
    options.fitness.onChange(() => options.leader.changes.wake());
    servePeer(options.calls, META_COMMAND, (data, deadline) => this.#answer(data, deadline));
  }

  /**
   * Resolves with the answer of the command once the local replica has applied it. Rejects with a
   * {@link RefusalError} by `deadline`: NO_META_LEADER (never proposed), NOT_COMMITTED (outcome
   * unknown), DEADLINE (applied, but not here yet) or OVERLOADED. An answer of type `refused` is
   * returned, not thrown: see {@link submitChecked}.
   */
  async submit<Command extends MetaCommand>(
    command: Command,
    deadline: number,
    proposing: Proposing = {},
  ): Promise<MetaResult<Command>> {
    const { index, result } = await this.#propose(command, deadline, proposing);
    await this.#untilApplied(index, deadline);
    return result as MetaResult<Command>;
  }

  /** Like {@link submit}, but throws an answer of type `refused` as a {@link RefusalError}. */
  async submitChecked<Command extends MetaCommand>(
    command: Command,
    deadline: number,
    proposing: Proposing = {},
  ): Promise<Exclude<MetaResult<Command>, Refused>> {
    const { index, result, isRepeat } = await this.#propose(command, deadline, proposing);
    await this.#untilApplied(index, deadline);
    if (result.type !== 'refused') return result as Exclude<MetaResult<Command>, Refused>;
    // A lost attempt may have taken effect, and so may a fenced one before its fence.
    const outcome = isRepeat || result.code === 'DEADLINE' ? 'unknown' : 'not-applied';
    throw new RefusalError(result.code, result.message, { outcome });
  }

  /**
   * Refuses commands that still wait for a leader: with SHUTTING_DOWN, or with NOT_COMMITTED if
   * their outcome is unknown.
   */
  stop(): void {
    this.#stopped = true;
    this.#options.leader.changes.wake();
  }

  #untilApplied(index: AppliedCommand['index'], deadline: number): Promise<void> {
    return untilApplied(this.#options, index, deadline, () => {
      const { reason } = this.#options.fitness;
      const message = `applied by the cluster at ${index}, but ${reason ?? 'not on this node yet'}`;
      return new RefusalError('DEADLINE', message, { outcome: 'unknown' });
    });
  }

  /** `isRepeat`: the outcome of an earlier attempt is unknown. */
  async #propose(
    command: MetaCommand,
    deadline: number,
    proposing: Proposing,
  ): Promise<AppliedCommand & { readonly isRepeat: boolean }> {
    const { clock, fitness } = this.#options;
    if (this.#underWay >= this.#commandsMax) {
      throw new RefusalError(
        'OVERLOADED',
        `${this.#underWay} meta commands under way, the limit is ${this.#commandsMax}; try again later`,
      );
    }
    const mayAttempt = (): boolean => clock.now() < deadline && this.#mayWait;
    let unknown = false;
    let reason = 'the meta shard has no leader';
    this.#underWay += 1;
    try {
      while (mayAttempt()) {
        if (proposing.confirmWaiting !== undefined) await proposing.confirmWaiting();
        if (!mayAttempt()) break;
        const attempt = await this.#numberedAttempt(command, deadline, proposing);
        if (attempt.type === 'applied') return { ...attempt.applied, isRepeat: unknown };
        unknown ||= attempt.unknown;
        reason = attempt.reason;
        const left = deadline - clock.now();
        if (left > 0 && this.#mayWait)
          await this.#options.leader.changes.wait(clock, Math.min(left, RETRY_MILLISECONDS));
      }
    } finally {
      this.#underWay -= 1;
    }
    reason = fitness.reason ?? reason;
    if (unknown) {
      throw new RefusalError('NOT_COMMITTED', `a meta command was not confirmed in time: ${reason}`, {
        outcome: 'unknown',
      });
    }
    if (this.#stopped) throw new RefusalError('SHUTTING_DOWN', 'this node is stopping');
    throw new RefusalError('NO_META_LEADER', `a meta command was not taken in time: ${reason}`);
  }

  /** No attempt may begin after the call has ended. It could undo the client's next call. */
  get #mayWait(): boolean {
    return !this.#stopped && this.#options.fitness.trouble === null;
  }

  async #numberedAttempt(
    command: MetaCommand,
    deadline: number,
    proposing: Proposing,
  ): Promise<AttemptOutcome> {
    // At the gate, the other nodes may not know fences.
    if (isBelowFloor(this.#options.state) || HARMLESS_IF_LATE.has(command.type))
      return this.#attempt(encodeCommand(command), deadline, proposing);
    const own = this.#attempts.begin(command.type);
    const fences = [...givenUpIds(own), ...(proposing.fences ?? [])];
    const fencing: Fencing = {
      attempts: [attemptId(own), ...(proposing.attempts ?? [])],
      fences: fences.length === 0 ? undefined : fences,
    };
    const attempt = await this.#attempt(encodeCommand({ ...command, ...fencing }), deadline, proposing);
    if (attempt.type === 'applied') this.#attempts.succeed(command.type, own);
    else if (attempt.unknown) this.#attempts.giveUp(command.type, own);
    return attempt;
  }

  async #attempt(data: Uint8Array, deadline: number, proposing: Proposing): Promise<AttemptOutcome> {
    const { state, node } = this.#options;
    if (state.leadership.leads) return this.#proposeHere(data, deadline, proposing);
    const leader = this.#options.leader.node;
    if (leader === undefined)
      return { type: 'failed', unknown: false, reason: 'the meta shard has no leader' };
    if (leader === node) return { type: 'failed', unknown: false, reason: 'this node is about to lead meta' };
    return this.#forward(leader, data, deadline);
  }

  /**
   * Forwards a command to the leader. Gives up, outcome unknown, if that node ceases to lead before
   * it answers.
   */
  async #forward(leader: NodeId, data: Uint8Array, deadline: number): Promise<AttemptOutcome> {
    const answered = callPeer(this.#options.calls, leader, META_COMMAND, data, deadline)
      .then((applied): AttemptOutcome => ({ type: 'applied', applied }))
      .catch((error: unknown) => forwardFailed(leader, error));
    let look = (): void => {};
    const replaced = new Promise<AttemptOutcome>((resolve) => {
      look = () => {
        if (this.#options.leader.node === leader && this.#mayWait) this.#options.leader.changes.add(look);
        else resolve({ type: 'failed', unknown: true, reason: `node ${leader} does not lead meta any more` });
      };
    });
    this.#options.leader.changes.add(look);
    const attempt = await Promise.race([answered, replaced]);
    this.#options.leader.changes.remove(look);
    return attempt;
  }

  /** Proposes a command in one synchronous step, then waits for its outcome. */
  async #proposeHere(data: Uint8Array, deadline: number, proposing: Proposing): Promise<AttemptOutcome> {
    const { clock, state, shard } = this.#options;
    const replica = shard();
    if (replica === undefined)
      return { type: 'failed', unknown: false, reason: 'the meta replica is not open' };
    let at: ProposeResult | null = null;
    const fate = new Promise<AttemptOutcome>((resolve) => {
      const settle = (settled: Fate): void => {
        const result = at?.type === 'accepted' ? state.takeResult(at.index, at.term) : null;
        if (settled.type === 'applied' && result !== null) {
          resolve({ type: 'applied', applied: { index: settled.index, result } });
        } else {
          const unknown = settled.type !== 'overwritten';
          resolve({ type: 'failed', unknown, reason: `the proposal's fate is ${settled.type}` });
        }
      };
      const proposed = replica.propose(data, settle, proposing.pace ?? 'all');
      if (proposed.type === 'refused') {
        resolve({ type: 'failed', unknown: false, reason: `the meta leader refused: ${proposed.reason}` });
        return;
      }
      at = proposed;
      state.expect(proposed.index, proposed.term);
      proposing.onAccepted?.(proposed.index);
    });
    return before(clock, deadline, fate, () => new RefusalError('NOT_COMMITTED', 'no quorum in time')).catch(
      (): AttemptOutcome => ({ type: 'failed', unknown: true, reason: 'no quorum confirmed it in time' }),
    );
  }

  /** A command from another node: proposed here or refused, never forwarded again. */
  async #answer(body: Uint8Array, deadline: number): Promise<AppliedCommand> {
    // Decode it first. A command that can't be read would stop the shard if it got into the log.
    decodeCommand(body);
    if (!this.#options.state.leadership.leads) {
      throw new RefusalError('NOT_LEADER', `node ${this.#options.node} does not lead the meta shard`);
    }
    const attempt = await this.#proposeHere(ownBytes(body), deadline, {});
    if (attempt.type === 'applied') return attempt.applied;
    throw new RefusalError(attempt.unknown ? 'NOT_COMMITTED' : 'NOT_LEADER', attempt.reason, {
      outcome: attempt.unknown ? 'unknown' : 'not-applied',
    });
  }
}

/**
 * Resolves when the local replica has applied `index`. Throws `late()` at `deadline`, or as soon as
 * this node has a trouble.
 */
export async function untilApplied(
  { clock, fitness, state }: MetaAccess,
  index: Index,
  deadline: number,
  late: () => RefusalError,
): Promise<void> {
  if (state.appliedIndex >= index) return;
  const changes = new Waiters();
  const wake = (): void => changes.wake();
  const watches = [state.whenApplied(index, wake), fitness.onChange(wake)];
  const look = (): true | undefined => {
    if (state.appliedIndex >= index) return true;
    if (fitness.trouble !== null) throw late();
    return undefined;
  };
  try {
    await changes.until(clock, deadline, look, late);
  } finally {
    for (const end of watches) end();
  }
}

function forwardFailed(leader: NodeId, error: unknown): AttemptOutcome {
  if (!(error instanceof RefusalError)) throw error;
  const unknown = error.outcome === 'unknown' || error.code === 'DEADLINE';
  return { type: 'failed', unknown, reason: `node ${leader}: ${error.message}` };
}
