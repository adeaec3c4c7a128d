import { SIZES } from '../../../../runtime/sizes.ts';
import { TaskQueue } from '../../../../runtime/tasks/task-queue.ts';
import { Trigger } from '../../../../runtime/tasks/trigger.ts';
import { type GroupKey, keyOfGroup } from '../../../state/group-key.ts';
import type { DispatchContext } from '../dispatch-context.ts';
import type { GroupQueues } from '../group-queues.ts';
import type { UncommittedProgress } from '../uncommitted-progress.ts';
import type { HandlerTimers } from './handler-timers.ts';

/** All waiting groups are offered again this often, because some causes end without an event. */
const RETRY_MILLISECONDS = 250;
/** The pause before a question to another partition is repeated. */
const FETCH_PAUSE_MILLISECONDS = 10;

export interface TimerWaitsOptions extends Pick<DispatchContext, 'applied' | 'outboxes' | 'term'> {
  readonly groups: GroupQueues;
  readonly progress: UncommittedProgress;
  readonly timers: HandlerTimers;
  /** Makes the dispatcher look for work. */
  readonly wake: () => void;
}

/** Keeps the groups that wait for their timers, and offers them again when those have changed. */
export class TimerWaits {
  readonly #options: TimerWaitsOptions;
  readonly #waiting = new Set<GroupKey>();
  /** The waiting groups that have moved on, while they are queued or their question runs. */
  readonly #fetches: TaskQueue<GroupKey>;
  readonly #retry: Trigger;
  readonly #flush: Trigger;

  constructor(options: TimerWaitsOptions) {
    this.#options = options;
    const { applied, outboxes, progress, term, timers } = options;
    this.#fetches = new TaskQueue(term, SIZES.timerFetches, (key) => this.#fetch(key));
    this.#flush = new Trigger(term, () => progress.flush());
    this.#retry = new Trigger(term, () => {
      for (const key of [...this.#waiting]) this.#offer(key);
    });
    term.listen({
      timersChanged: (group) => {
        timers.changed(keyOfGroup(group));
        this.#offer(keyOfGroup(group));
      },
      forgotten: (groups) => {
        for (const group of groups) timers.forget(keyOfGroup(group));
      },
    });
    const stop = outboxes.timersConfirmed.add((subscription, key, source) => {
      if (subscription !== applied.id) return;
      if (source === progress.effects.source) timers.confirmed(key);
      this.#offer(key);
    });
    term.onEnd(stop);
  }

  has(key: GroupKey): boolean {
    return this.#waiting.has(key);
  }

  add(key: GroupKey): void {
    const { progress, timers } = this.#options;
    this.#waiting.add(key);
    if (progress.effects.hasUnproposed(key)) this.#flush.soon();
    if (timers.isRemote(key) && !this.#fetches.has(key)) this.#fetches.add(key);
    this.#fetches.start();
    this.#retry.after(RETRY_MILLISECONDS);
  }

  async #fetch(key: GroupKey): Promise<void> {
    const { term, timers } = this.#options;
    await timers.fetch(key);
    await term.pause(FETCH_PAUSE_MILLISECONDS);
    this.#offer(key);
  }

  #offer(key: GroupKey): void {
    const { groups, wake } = this.#options;
    if (!this.#waiting.delete(key)) return;
    const group = groups.active.get(key);
    // The group's turn had come, so it goes ahead of the others.
    if (group?.lease === null) group.returned = true;
    groups.offerAgain(key);
    wake();
  }
}
