import {
  decodeStoredState,
  type Effects,
  type Emit,
  GROUP_TIMER_BYTES_MAX,
  GROUP_TIMERS_MAX,
  LIVE_TIMERS_MAX,
  MessageWalker,
  REPLY_BYTES_MAX,
  RefusalError,
  type Reply,
  STATE_BYTES_MAX,
  STEP_BYTES_MAX,
  STEP_SENDS_MAX,
  STEP_TIMER_BYTES_MAX,
  type Step,
  TIMER_MILLISECONDS_MAX,
  TIMER_NAME_BYTES_MAX,
  type TimerChange,
} from '@seriatim/protocol';
import type { Caller } from '../../access/caller.ts';
import type { CheckedStep, Send } from '../../contracts/steps.ts';
import type { SubscriptionId, SubscriptionView } from '../../contracts/subscription.ts';
import { REFUSALS_LEVEL } from '../../meta/levels.ts';
import type { ApiContext } from '../context.ts';

/** Earlier releases stored a list of timers beside the state. A step writes the rest of it back. */
const TIMER_LIST_BYTES_MAX = LIVE_TIMERS_MAX * (TIMER_NAME_BYTES_MAX + 32);
const NONE: readonly Reply[] = [];

type Context = Pick<ApiContext, 'clock' | 'limits' | 'state'>;

/** Validates the steps of one stream. A committed send must be one that its target can store. */
export class StepChecker {
  /** When this stream's sends and replies are paid for. It inherits earlier streams' debt. */
  paidAt: number;
  readonly #context: Context;
  readonly #subscription: SubscriptionId;
  readonly #walker: MessageWalker;
  readonly #caller: Caller;
  /** The grants of an identity never change, so each list is checked once. */
  #allowedTargets: SubscriptionView['emitsTo'];

  constructor(context: Context, subscription: SubscriptionId, caller: Caller) {
    this.paidAt = caller.stepsPaidAt;
    this.#caller = caller;
    this.#context = context;
    this.#subscription = subscription;
    this.#walker = new MessageWalker(context.limits);
  }

  /** Throws PERMISSION_DENIED unless the caller may produce to all targets of the subscription. */
  requireRights({ emitsTo }: SubscriptionView): void {
    if (emitsTo === this.#allowedTargets) return;
    for (const id of emitsTo ?? []) {
      const topic = this.#context.state.topicById(id)?.name;
      if (topic !== undefined) this.#caller.require('Consume', { rights: ['produce'], topic });
    }
    this.#allowedTargets = emitsTo;
  }

  /** False below feature level 11, where some replicas could not read the mark. */
  get takesRefusals(): boolean {
    return this.#context.state.featureLevel >= REFUSALS_LEVEL;
  }

  /**
   * `last` is the sequence that the step acknowledges. Throws if the step or a right is missing, if
   * the subscription is deleted, or if this node can't take the step's refusals yet.
   */
  check(step: Step | undefined, last: number): CheckedStep {
    const view = this.#context.state.subscriptionById(this.#subscription);
    if (view === undefined) throw new RefusalError('UNKNOWN_SUBSCRIPTION', 'the subscription was deleted');
    if (step === undefined)
      throw new RefusalError('INVALID_REQUEST', 'ConsumeRequest: an ACK row has no step');
    this.requireRights(view);
    const { firstSequence, checksum, effects } = step;
    const given = effects?.replies ?? NONE;
    // Another node has delivered the message. The consumer sends the step again on its next stream.
    if (!this.takesRefusals && given.some(({ refused }) => refused)) {
      const message = `a refusal needs feature level ${REFUSALS_LEVEL}, which this node has not heard of; try again`;
      throw new RefusalError('NOT_READY', message);
    }
    try {
      const sends = effects === null ? [] : this.#sends(view, effects);
      const stored = effects && storedOf(effects);
      const timers = effects?.timers ?? [];
      const replies = given.length > 0 ? repliesOf(given, firstSequence, last) : NONE;
      return { firstSequence, checksum, stored, sends, timers, replies, problem: '' };
    } catch (error) {
      if (!(error instanceof RangeError || error instanceof RefusalError)) throw error;
      const problem = error.message;
      return { firstSequence, checksum, stored: null, sends: [], timers: [], problem };
    }
  }

  #sends(view: SubscriptionView, { emits, replies = NONE, timers }: Effects): Send[] {
    let bytes = 0;
    for (const { message } of emits) bytes += message?.length ?? 0;
    for (const { message } of timers) bytes += message?.length ?? 0;
    atMost(emits.length + timers.length, 'emits and timer changes', STEP_SENDS_MAX);
    atMost(bytes, 'bytes of messages', STEP_BYTES_MAX);
    const withReplies = replies.reduce((sum, { value }) => sum + value.length, bytes);
    atMost(withReplies, 'bytes of messages and replies', STEP_BYTES_MAX);
    const sends = emits.map((emit) => this.#emit(view, emit));
    if (timers.length > 0) this.#checkTimers(timers);
    if (emits.length + timers.length > 0 || withReplies > 0)
      this.paidAt = this.#caller.stepped(
        emits.length + timers.length,
        withReplies,
        this.#context.clock.now(),
      );
    return sends;
  }

  #emit({ emitsTo = [] }: SubscriptionView, { topic: name, message }: Emit): Send {
    const topic = emitsTo.find((id) => this.#context.state.topicById(id)?.name === name);
    if (topic === undefined)
      throw new RangeError(
        `topic ${JSON.stringify(name.slice(0, 150))} is not in the subscription's emitsTo`,
      );
    if (message === null) throw new RangeError('an emit has no message');
    return { topic, group: this.#walker.groupOf(message), isTimers: false, bytes: message };
  }

  #checkTimers(changes: readonly TimerChange[]): void {
    for (const change of changes) {
      atMost(change.message?.length ?? 0, 'bytes in the message of a timer', STEP_TIMER_BYTES_MAX);
      const wait = Math.max(change.afterMs, change.atMs - this.#context.clock.wallTime());
      atMost(wait, 'milliseconds until a timer', TIMER_MILLISECONDS_MAX);
      this.#walker.checkTimer(change);
    }
    // No group could ever take more. Only the last change of each name counts.
    const sets = [...new Map(changes.map((one) => [one.name, one])).values()].filter(({ cancel }) => !cancel);
    const bytes = sets.reduce(
      (sum, { name, message }) => sum + Buffer.byteLength(name) + (message?.length ?? 0),
      0,
    );
    atMost(sets.length, 'new timers', GROUP_TIMERS_MAX);
    atMost(bytes, 'bytes of new timers', GROUP_TIMER_BYTES_MAX);
  }
}

function storedOf({ state: stored, clearsState }: Effects): Uint8Array | null {
  if (stored.length === 0) return clearsState ? stored : null;
  if (clearsState) throw new RangeError('it both sets and clears the state');
  const { state, timers } = decodeStoredState(stored);
  atMost(state.length, 'bytes of state', STATE_BYTES_MAX);
  atMost(timers.length, 'listed timers', LIVE_TIMERS_MAX);
  atMost(stored.length - state.length, 'bytes in the list of timers', TIMER_LIST_BYTES_MAX);
  return stored;
}

function repliesOf(given: readonly Reply[], first: number, last: number): Reply[] {
  const replies = given
    .map((reply) => ({ ...reply, sequence: reply.sequence || last }))
    .sort((a, b) => a.sequence - b.sequence);
  for (const [at, { sequence, value }] of replies.entries()) {
    atMost(value.length, 'bytes in a reply', REPLY_BYTES_MAX);
    if (sequence < first || sequence > last)
      throw new RangeError(`a reply is to sequence ${sequence}, but the step has ${first} to ${last}`);
    if (sequence === replies[at - 1]?.sequence)
      throw new RangeError(`two replies are to sequence ${sequence}`);
  }
  return replies;
}

function atMost(value: number, unit: string, limit: number): void {
  if (value > limit) throw new RangeError(`${value} ${unit}, the limit is ${limit}`);
}
