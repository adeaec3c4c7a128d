import type { ShardId } from '@seriatim/multiraft';
import type { CallAnswer } from '@seriatim/protocol';
import { type MessagePlace, type ReplySink, unreplied } from '../../contracts/replies.ts';
import type { SubscriptionId } from '../../contracts/subscription.ts';
import type { ApiContext } from '../context.ts';
import type { LeaderQuestions } from './leader-questions.ts';

/** The pause before the next question after a lost one. It doubles each time. */
const RETRY_MILLISECONDS_MIN = 10;
const RETRY_MILLISECONDS_MAX = 250;

const NOTHING = (): void => {};
const NO_LEADER_ANSWERED = unreplied(
  'DEADLINE',
  "no reply came in time, and the partition's leader has not said why; wait again",
);

/** When a wait ends, in monotonic milliseconds. */
export interface WaitTimes {
  /** The leader answers DEADLINE then. */
  readonly until: number;
  /** This node does so, if no leader has. */
  readonly latest: number;
}

export interface PartitionWaitOptions extends WaitTimes {
  readonly context: Pick<ApiContext, 'clock' | 'leaders' | 'node' | 'partitions' | 'state'>;
  readonly remote: LeaderQuestions;
  readonly shard: ShardId;
  readonly subscription: SubscriptionId;
  /** The receipts by their places in the request. The wait removes each one that it answers. */
  readonly open: Map<number, MessagePlace>;
  readonly onAnswer: ReplySink['answer'];
}

/** Waits for the replies of one request in one partition, at one leader after the other. */
export class PartitionWait {
  readonly #options: PartitionWaitOptions;
  /** Ends the present question, or the pause before the next one. */
  #cancelAttempt = NOTHING;
  #cancelWatch = NOTHING;
  #attempts = 0;
  #retryMilliseconds = RETRY_MILLISECONDS_MIN;
  #askedTerm = 0;

  constructor(options: PartitionWaitOptions) {
    this.#options = options;
  }

  /** Answers can come before it returns. */
  start(): void {
    const { context, latest, open, shard } = this.#options;
    const { clock, leaders } = context;
    this.#ask();
    if (open.size === 0) return;
    const cancelTimer = clock.after(Math.max(0, Math.ceil(latest - clock.now())), () =>
      this.end(NO_LEADER_ANSWERED),
    );
    // A leader that has died says nothing.
    const stopListening = leaders.onChange((changed) => {
      const term = changed === shard ? leaders.leader(shard)?.term : undefined;
      if (term !== undefined && term !== this.#askedTerm) this.#retry(0);
    });
    this.#cancelWatch = () => {
      cancelTimer();
      stopListening();
    };
  }

  /** Stops waiting, and gives `answer` to each open receipt. */
  end(answer: CallAnswer | null): void {
    const { onAnswer, open } = this.#options;
    this.#stopAttempt();
    this.#cancelWatch();
    this.#cancelWatch = NOTHING;
    const places = [...open.keys()];
    open.clear();
    if (answer !== null) for (const place of places) onAnswer(place, answer);
  }

  #ask(): void {
    const { context, onAnswer, open, remote, shard, subscription, until } = this.#options;
    const { clock, leaders, node, partitions, state } = context;
    if (state.subscriptionById(subscription) === undefined) {
      this.end(unreplied('UNKNOWN_SUBSCRIPTION', 'the subscription was deleted, and its replies with it'));
      return;
    }
    const attempt = ++this.#attempts;
    const places = [...open.keys()];
    const milliseconds = Math.max(0, Math.ceil(until - clock.now()));
    const question = { subscription, messages: [...open.values()], milliseconds };
    const sink: ReplySink = {
      answer: (at, answer) => {
        const place = places[at] as number;
        if (!open.delete(place)) return;
        if (open.size === 0) this.end(null);
        onAnswer(place, answer);
      },
      lost: () => {
        if (attempt === this.#attempts) this.#retry(this.#retryMilliseconds);
      },
    };
    const leader = leaders.leader(shard);
    this.#askedTerm = leader?.term ?? 0;
    const cancel =
      leader?.node === node
        ? partitions.get(shard)?.awaitReplies(question, sink)
        : leader && remote.ask(leader.node, shard, question, sink);
    if (cancel === undefined) sink.lost();
    else if (attempt === this.#attempts) this.#cancelAttempt = cancel;
  }

  #retry(milliseconds: number): void {
    this.#stopAttempt();
    this.#retryMilliseconds = Math.min(RETRY_MILLISECONDS_MAX, 2 * milliseconds || RETRY_MILLISECONDS_MIN);
    this.#cancelAttempt = this.#options.context.clock.after(milliseconds, () => this.#ask());
  }

  #stopAttempt(): void {
    this.#attempts++;
    this.#cancelAttempt();
    this.#cancelAttempt = NOTHING;
  }
}
