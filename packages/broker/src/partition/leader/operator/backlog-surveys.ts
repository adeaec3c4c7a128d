import type { BacklogSurvey } from '../../../contracts/backlog-survey.ts';
import type { GroupKey } from '../../state/group-key.ts';
import type { PartitionSubscriptions } from '../dispatch/partition-subscriptions.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import type { Outboxes } from '../steps/outboxes.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { Walk } from '../term/walk.ts';
import { BacklogWalk } from './backlog-walk.ts';
import { stuckGroups } from './subscription-meter.ts';

/** A survey serves this many times as long as it took, within the two limits. */
const REST_FACTOR = 50;
const REST_MILLISECONDS_MIN = 1_000;
const REST_MILLISECONDS_MAX = 30_000;
/** An older survey says nothing about the present. Scrapes come at least every two minutes. */
const AGE_MILLISECONDS_MAX = 150_000;

const NO_BACKLOG: BacklogSurvey = { ready: 0, stuck: 0, oldest: {} };

export interface BacklogSurveysOptions extends Pick<LeaderContext, 'clock' | 'term'> {
  readonly outboxes: Pick<Outboxes, 'isBlocked' | 'isStuck'>;
  readonly subscriptions: Pick<PartitionSubscriptions, 'dispatchers'>;
}

/** Both times are in monotonic milliseconds. */
interface KeptSurvey {
  readonly survey: BacklogSurvey;
  readonly madeAt: number;
  readonly dueAt: number;
}

/** Keeps the last survey of each subscription. It costs nothing while nobody asks. */
export class BacklogSurveys {
  readonly #options: BacklogSurveysOptions;
  readonly #kept = new WeakMap<SubscriptionDispatcher, KeptSurvey>();
  #running: Promise<void> | null = null;

  constructor(options: BacklogSurveysOptions) {
    this.#options = options;
  }

  /** Undefined: there is no recent one. */
  of(dispatcher: SubscriptionDispatcher): BacklogSurvey | undefined {
    if (isIdle(dispatcher)) return NO_BACKLOG;
    const kept = this.#kept.get(dispatcher);
    const isRecent = kept !== undefined && this.#options.clock.now() - kept.madeAt < AGE_MILLISECONDS_MAX;
    return isRecent ? kept.survey : undefined;
  }

  /** See PartitionDispatch.survey. */
  renew(): Promise<void> | null {
    const { clock, subscriptions, term } = this.#options;
    if (this.#running !== null) return this.#running;
    const now = clock.now();
    const due = [...subscriptions.dispatchers.values()].filter(
      (dispatcher) => !isIdle(dispatcher) && (this.#kept.get(dispatcher)?.dueAt ?? now) <= now,
    );
    if (due.length === 0) return null;
    this.#running = term.run(async () => {
      for (const dispatcher of due) await this.#survey(dispatcher);
      this.#running = null;
    });
    return this.#running;
  }

  async #survey(dispatcher: SubscriptionDispatcher): Promise<void> {
    const { clock, outboxes } = this.#options;
    // The wait for a turn counts, so that a node with many surveys repeats them less often.
    const begunAt = clock.now();
    const slices = new Walk(this.#options, 'surveys');
    if (slices.over) await slices.next();
    if (dispatcher.ended) return;
    const { id } = dispatcher.applied;
    const stuck = stuckGroups(dispatcher)?.groups ?? 0;
    const isAllBlocked = dispatcher.settings().steps === true && outboxes.isBlocked(id);
    const isBlocked = (key: GroupKey): boolean => isAllBlocked || outboxes.isStuck(id, key);
    const found = await new BacklogWalk(dispatcher, isBlocked).run();
    const madeAt = clock.now();
    const rest = Math.max(REST_MILLISECONDS_MIN, (madeAt - begunAt) * REST_FACTOR);
    const dueAt = madeAt + Math.min(REST_MILLISECONDS_MAX, rest);
    this.#kept.set(dispatcher, { survey: { ...found, stuck }, madeAt, dueAt });
  }
}

/** A handler can hang with a message that retention has removed meanwhile. */
const isIdle = ({ groups, totals }: SubscriptionDispatcher): boolean =>
  totals.unsettled === 0 && groups.leases.size === 0;
