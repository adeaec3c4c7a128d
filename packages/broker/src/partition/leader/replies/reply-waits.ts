import { type CallAnswer, ERRORS } from '@seriatim/protocol';
import {
  type MessagePlace,
  noReply,
  type ReplyQuestion,
  type ReplySink,
  replied,
  unreplied,
} from '../../../contracts/replies.ts';
import type { SubscriptionId } from '../../../contracts/subscription.ts';
import { SIZES } from '../../../runtime/sizes.ts';
import { Round } from '../../../runtime/tasks/round.ts';
import { TaskQueue } from '../../../runtime/tasks/task-queue.ts';
import { NO_KEY } from '../../state/group-key.ts';
import { replyIn, type StoredReply } from '../../state/replies/reply-command.ts';
import type { PartitionSubscriptions } from '../dispatch/partition-subscriptions.ts';
import type { Outboxes } from '../steps/outboxes.ts';
import type { StepEntries } from '../steps/step-entries.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { asRefusal, orElse, succeeds } from '../term/refusals.ts';
import { EarlierBlockages, type MovedCaller } from './earlier-blockages.ts';
import {
  type FoundStay,
  findLast,
  findMessage,
  isReplyTo,
  type MessageFinderOptions,
  surelyHasStay,
} from './message-finder.ts';
import { blocked, overdue, settled, UNSEARCHED, verdictOf } from './reply-verdict.ts';
import { outcomeByLog, type StepOutcomeOptions } from './step-outcome.ts';

/** The pause between two reviews. It grows with the callers, so that reviews cost little. */
const REVIEW_MILLISECONDS_MIN = 20;
const CALLERS_PER_MILLISECOND = 100;
/** Searches of the log that run at once. They have their own queue, so that no reply waits. */
const SEARCHES_MAX = 2;

const WRONG_RECEIPT = unreplied(
  'INVALID_REQUEST',
  'the receipt names no stored message of its group; use the receipt of a send to this topic, unchanged. A restore can also have undone the send',
);
const GROUP_ENDED = noReply(
  'committed',
  'retention has removed the message, and its group has ended; the reply has ended with it',
);
const NOT_CHECKED = unreplied(
  'DEADLINE',
  'the partition has not found the message or its reply in time; wait again',
);

export interface ReplyWaitsOptions
  extends Pick<LeaderContext, 'clock' | 'config' | 'definitions' | 'movesOf' | 'term'>,
    Pick<StepOutcomeOptions, 'source'>,
    MessageFinderOptions {
  readonly entries: StepEntries;
  readonly outboxes: Pick<Outboxes, 'isStuck'>;
  readonly subscriptions: Pick<PartitionSubscriptions, 'dispatcher'>;
}

/** One receipt that waits for its answer. */
interface Waiter {
  readonly subscription: SubscriptionId;
  readonly message: MessagePlace;
  readonly place: number;
  readonly asking: Asking;
  /** Undefined: the receipt is not checked yet. Null: it is wrong. */
  stay: FoundStay | null | undefined;
}

/** A question that has waiters. */
interface Asking {
  readonly sink: ReplySink;
  readonly waiters: Set<Waiter>;
  cancelTimer: () => void;
}

/**
 * The callers that wait at this leader. A reply reaches its callers while its entry is applied.
 * All other answers come from a regular review, so appends and progress do no work for callers.
 */
export class ReplyWaits {
  readonly #options: ReplyWaitsOptions;
  readonly #earlier: EarlierBlockages;
  readonly #askings = new Set<Asking>();
  readonly #byOffset = new Map<number, Set<Waiter>>();
  readonly #reads: TaskQueue<Waiter>;
  readonly #searches: TaskQueue<Waiter>;
  readonly #reviews: Round;
  #count = 0;

  constructor(options: ReplyWaitsOptions) {
    this.#options = options;
    this.#earlier = new EarlierBlockages(options);
    this.#reads = new TaskQueue(options.term, SIZES.replyReads, (waiter) => this.#readOrRefuse(waiter));
    this.#searches = new TaskQueue(options.term, SEARCHES_MAX, (waiter) => this.#search(waiter));
    this.#reviews = new Round(options.term, () => this.#reviewWhileWaiting());
    options.term.onEnd(() => {
      for (const asking of this.#askings) {
        this.#cancel(asking);
        asking.sink.lost();
      }
    });
  }

  /** Call it when the term is confirmed. */
  start(): void {
    this.#options.term.listen({
      stepped: (_entry, { subscription, replies }) => {
        for (const { offset } of this.#count === 0 ? [] : replies) {
          for (const waiter of this.#byOffset.get(offset) ?? [])
            if (waiter.subscription === subscription) this.#answerByTable(waiter);
        }
      },
    });
  }

  /** See Partition.awaitReplies. The term must be confirmed. */
  add({ subscription, messages, milliseconds }: ReplyQuestion, sink: ReplySink): () => void {
    const { config, term } = this.#options;
    const asking: Asking = { sink, waiters: new Set(), cancelTimer: () => {} };
    for (const [place, message] of messages.entries()) {
      const waiter: Waiter = { subscription, message, place, asking, stay: undefined };
      asking.waiters.add(waiter);
      this.#byOffset.set(message.offset, (this.#byOffset.get(message.offset) ?? new Set()).add(waiter));
      this.#count++;
      this.#answerByTable(waiter);
      if (this.#count > config.callersMax) this.#answer(waiter, tooMany(config.callersMax));
    }
    if (asking.waiters.size === 0) return asking.cancelTimer;
    this.#askings.add(asking);
    asking.cancelTimer = term.after(milliseconds, () => this.#timeOut(asking));
    this.#reviews.request();
    return () => this.#cancel(asking);
  }

  /** Answers the waiter if its message has a reply, or queues it for the reads that this needs. */
  #answerByTable(waiter: Waiter): void {
    const { entries, state, term } = this.#options;
    const row = state.replies.find(waiter.subscription, waiter.message.offset);
    if (row === undefined) return;
    const entry = entries.cached(row.index);
    if (entry !== undefined && term.leadsForSure() && surelyHasStay(state, waiter.message))
      this.#answerWith(waiter, replyIn(entry, row.start));
    else this.#queueRead(waiter);
  }

  #answerWith(waiter: Waiter, reply: StoredReply, hasEnded = false): void {
    if (!isReplyTo(reply, waiter.message)) this.#answer(waiter, WRONG_RECEIPT);
    else this.#answer(waiter, hasEnded ? GROUP_ENDED : replied(reply.value, reply.refused));
  }

  #queueRead(waiter: Waiter): void {
    if (!this.#reads.has(waiter)) this.#reads.add(waiter);
    this.#reads.start();
  }

  async #readOrRefuse(waiter: Waiter): Promise<void> {
    const failure = await this.#read(waiter).catch(asRefusal);
    // After any other failure, the next review queues the waiter again.
    if (failure && !ERRORS[failure.code].retryable)
      this.#answer(waiter, unreplied(failure.code, failure.message));
  }

  /** Reads the reply if there is one, and otherwise the message. */
  async #read(waiter: Waiter): Promise<undefined> {
    const { entries, state, term } = this.#options;
    const find = () => state.replies.find(waiter.subscription, waiter.message.offset);
    const row = find();
    if (row === undefined) {
      waiter.stay = await findMessage(this.#options, waiter.message);
      return;
    }
    const entry = await entries.read(row.index);
    // A newer leader may have deleted the group.
    await term.confirm();
    // DeleteGroup can't find a stay that has ended, so its replies must be unreadable already.
    const hasEnded =
      !surelyHasStay(state, waiter.message) &&
      (await findMessage(this.#options, waiter.message))?.key === NO_KEY;
    // The group may have been deleted during the reads.
    if (find() !== undefined) this.#answerWith(waiter, replyIn(entry, row.start), hasEnded);
  }

  async #reviewWhileWaiting(): Promise<void> {
    while (this.#count > 0) {
      const milliseconds = Math.ceil(this.#count / CALLERS_PER_MILLISECOND);
      await this.#options.term.pause(Math.max(REVIEW_MILLISECONDS_MIN, milliseconds));
      await this.#review();
    }
  }

  async #review(): Promise<void> {
    const { subscriptions, term } = this.#options;
    const decided: Waiter[] = [];
    const moved: (MovedCaller & { readonly waiter: Waiter })[] = [];
    for (const { waiters } of this.#askings) {
      for (const waiter of waiters) {
        if (this.#searches.has(waiter)) continue;
        if (this.#verdict(waiter) !== null) decided.push(waiter);
        const { subscription, message, stay } = waiter;
        if (!stay?.earlier.length || subscriptions.dispatcher(subscription)?.earlier.hasPassed(stay.key))
          continue;
        moved.push({ waiter, subscription, group: message.group, earlier: stay.earlier });
      }
    }
    this.#earlier.ask(moved, ({ waiter }, blockage) => {
      // Only a waiter with a reply has a read after its receipt was checked.
      if (!this.#reads.has(waiter)) this.#answer(waiter, blocked(blockage));
    });
    // A newer leader may have the message, or its reply.
    if (decided.length === 0 || !(await succeeds(term.confirm()))) return;
    for (const waiter of decided) {
      const verdict = this.#verdict(waiter);
      if (verdict === null || !waiter.asking.waiters.has(waiter)) continue;
      if (verdict === UNSEARCHED) this.#searches.add(waiter);
      else this.#answer(waiter, verdict);
    }
    this.#searches.start();
  }

  async #search(waiter: Waiter): Promise<void> {
    const { message, stay, subscription } = waiter;
    const dispatcher = this.#options.subscriptions.dispatcher(subscription);
    // After a change during its time in the queue, the next review decides.
    if (!stay || dispatcher === undefined || this.#verdict(waiter) !== UNSEARCHED) return;
    const search = outcomeByLog(this.#options, dispatcher.applied, { ...message, key: stay.key });
    const outcome = await search.catch(orElse('unknown' as const));
    this.#answer(waiter, settled(dispatcher, message.offset, outcome));
  }

  /** The answer of a waiter that needs no longer wait. Starts the read that a decision needs. */
  #verdict(waiter: Waiter): CallAnswer | null {
    const { definitions, state, subscriptions } = this.#options;
    const { subscription, message } = waiter;
    if (definitions.wasDeleted(subscription))
      return unreplied('UNKNOWN_SUBSCRIPTION', 'the subscription was deleted, and its replies with it');
    if (waiter.stay === undefined) waiter.stay = findLast(state, message);
    if (waiter.stay === undefined || state.replies.find(subscription, message.offset) !== undefined) {
      this.#queueRead(waiter);
      return null;
    }
    if (waiter.stay === null) return WRONG_RECEIPT;
    const dispatcher = subscriptions.dispatcher(subscription);
    return dispatcher === undefined ? null : verdictOf(dispatcher, { ...message, key: waiter.stay.key });
  }

  #timeOut({ waiters }: Asking): void {
    const { outboxes, subscriptions, term } = this.#options;
    for (const waiter of waiters) {
      const verdict = this.#verdict(waiter);
      const { subscription, stay } = waiter;
      const dispatcher = subscriptions.dispatcher(subscription);
      if (verdict !== null) this.#answer(waiter, term.leadsForSure() ? verdict : NOT_CHECKED);
      else if (!stay || this.#reads.has(waiter) || dispatcher === undefined)
        this.#answer(waiter, NOT_CHECKED);
      else this.#answer(waiter, overdue(dispatcher, stay.key, outboxes.isStuck(subscription, stay.key)));
    }
  }

  /** Does nothing for a waiter that has its answer, or was cancelled. */
  #answer(waiter: Waiter, answer: CallAnswer): void {
    if (this.#remove(waiter)) waiter.asking.sink.answer(waiter.place, answer);
  }

  #cancel({ waiters }: Asking): void {
    for (const waiter of waiters) this.#remove(waiter);
  }

  #remove(waiter: Waiter): boolean {
    const { asking, message } = waiter;
    if (!asking.waiters.delete(waiter)) return false;
    const others = this.#byOffset.get(message.offset);
    others?.delete(waiter);
    if (others?.size === 0) this.#byOffset.delete(message.offset);
    this.#reads.delete(waiter);
    this.#searches.delete(waiter);
    this.#count--;
    if (asking.waiters.size > 0) return true;
    asking.cancelTimer();
    this.#askings.delete(asking);
    return true;
  }
}

const tooMany = (limit: number): CallAnswer =>
  unreplied('OVERLOADED', `${limit} callers wait at this partition, which is the limit; wait again later`);
