import { SIZES } from '../../../runtime/sizes.ts';
import { Round } from '../../../runtime/tasks/round.ts';
import type { Scope } from '../../../runtime/tasks/scope.ts';
import { type GroupKey, groupOfKey, UNGROUPED_KEY } from '../../state/group-key.ts';
import type { Stay } from '../../state/group-records.ts';
import { askRemainders, isPassed } from '../moves/ask-partitions.ts';
import type { DispatchContext } from './dispatch-context.ts';
import type { GroupQueues } from './group-queues.ts';

/** The pause between questions to a partition. It doubles while no stay is reported as settled. */
const ASK_MILLISECONDS_MIN = 5;
const ASK_MILLISECONDS_MAX = 500;

export interface EarlierPartitionsOptions
  extends Pick<DispatchContext, 'applied' | 'clock' | 'movesOf' | 'state' | 'term'> {
  readonly groups: Pick<GroupQueues, 'offerAgain'>;
  /** Called after stays were reported as settled, so that the dispatcher looks for work. */
  readonly onPassed: () => void;
}

/** The groups that wait for one earlier partition, in the order in which they are asked about. */
class Queue {
  readonly keys: Set<GroupKey> = new Set();
  readonly question: Round;
  pause: number = ASK_MILLISECONDS_MIN;
  cancel: () => void = () => {};

  constructor(term: Scope, ask: (queue: Queue) => Promise<void>) {
    this.question = new Round(term, () => ask(this));
  }
}

/**
 * Holds back a group that has moved here, until the subscription has settled the group's messages
 * in its earlier partitions. The answers of those partitions are not stored: each new leader and
 * each new generation asks again. So the group stays in order after a reset too.
 */
export class EarlierPartitions {
  readonly #options: EarlierPartitionsOptions;
  /** Keys of the groups whose earlier stays are all settled. */
  readonly #passed = new Set<GroupKey>();
  /** Stays of each waiting group that are not known to be settled. */
  readonly #waiting = new Map<GroupKey, readonly Stay[]>();
  /** One queue per partition, so that a slow partition does not delay questions to the others. */
  readonly #queues = new Map<number, Queue>();

  constructor(options: EarlierPartitionsOptions) {
    this.#options = options;
  }

  /** True if the group must wait for an earlier partition. Starts asking that partition. */
  holdsBack(key: GroupKey): boolean {
    if (key === UNGROUPED_KEY || this.#passed.has(key)) return false;
    if (this.#waiting.has(key)) return true;
    const stays = this.#options.state.records.stays(groupOfKey(key));
    if (stays.length > 0) this.#wait(key, stays);
    return stays.length > 0;
  }

  /** True if the group already waits for an earlier partition. It asks nothing. */
  waits(key: GroupKey): boolean {
    return this.#waiting.has(key);
  }

  /** True if all earlier stays of the group are known to be settled. */
  hasPassed(key: GroupKey): boolean {
    return this.#passed.has(key);
  }

  /** Call it when a group has ended, because a new group can get the same key. */
  forget(key: GroupKey): void {
    this.#passed.delete(key);
    this.#waiting.delete(key);
  }

  /** Queues the group for a question to the partition of the first stay in `left`. */
  #wait(key: GroupKey, left: readonly Stay[]): void {
    this.#waiting.set(key, left);
    const partition = left[0]?.partition ?? -1;
    const queue =
      this.#queues.get(partition) ?? new Queue(this.#options.term, (one) => this.#ask(partition, one));
    this.#queues.set(partition, queue);
    queue.keys.add(key);
    queue.pause = ASK_MILLISECONDS_MIN;
    this.#askLater(queue);
  }

  #askLater(queue: Queue): void {
    queue.cancel();
    queue.cancel = this.#options.term.after(queue.pause, () => void queue.question.runIfIdle());
  }

  async #ask(partition: number, queue: Queue): Promise<void> {
    const asked: { readonly key: GroupKey; readonly stay: Stay }[] = [];
    for (const key of queue.keys) {
      if (asked.length >= SIZES.askedStays) break;
      queue.keys.delete(key);
      const left = this.#waiting.get(key) ?? [];
      if (left[0]?.partition !== partition) continue;
      const here = left.filter((stay) => stay.partition === partition);
      asked.push(...here.slice(0, SIZES.askedStays).map((stay) => ({ key, stay })));
    }
    const { applied, state, term } = this.#options;
    const questions = asked.map(({ key, stay: { routeEpoch } }) => ({
      partition,
      about: { group: state.nameOf(key), routeEpoch },
    }));
    const subscription = { id: applied.id, generation: applied.generation };
    const answers = await term.wait(askRemainders(this.#options, subscription, questions));
    const settled = new Set(asked.filter((_, at) => isPassed(answers[at])).map(({ stay }) => stay));
    queue.pause = settled.size > 0 ? ASK_MILLISECONDS_MIN : Math.min(queue.pause * 2, ASK_MILLISECONDS_MAX);
    for (const key of new Set(asked.map(({ key }) => key))) this.#answered(key, queue, settled);
    if (settled.size > 0) this.#options.onPassed();
    if (queue.keys.size > 0) this.#askLater(queue);
  }

  #answered(key: GroupKey, queue: Queue, settled: ReadonlySet<Stay>): void {
    const before = this.#waiting.get(key);
    // The group ended meanwhile.
    if (before === undefined) return;
    const left = before.filter((stay) => !settled.has(stay));
    if (left.length === before.length) {
      queue.keys.add(key);
      return;
    }
    if (left.length > 0) {
      this.#wait(key, left);
      return;
    }
    this.#waiting.delete(key);
    this.#passed.add(key);
    this.#options.groups.offerAgain(key);
  }
}
