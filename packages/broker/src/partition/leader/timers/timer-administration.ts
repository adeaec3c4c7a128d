import { type PendingTimer, RefusalError } from '@seriatim/protocol';
import type { GroupRoute } from '../../../contracts/move.ts';
import type { PartitionTimers, TimerPage } from '../../../contracts/partition-timers.ts';
import type { SubscriptionId } from '../../../contracts/subscription.ts';
import { ownerOf, type Timer } from '../../../contracts/timers.ts';
import { FirstItems } from '../../../runtime/first-items.ts';
import { timeSlices } from '../../../runtime/time-slices.ts';
import { groupAt } from '../../state/former-groups.ts';
import { type GroupNumber, keyOfGroup } from '../../state/group-key.ts';
import { NEVER } from '../../state/timers/due-tree.ts';
import { isPending } from '../../state/timers/timer-list.ts';
import type { Appender } from '../append/appender.ts';
import { confirmBy } from '../term/confirm-by.ts';
import type { LeaderContext } from '../term/leader-context.ts';
import { timerBatch } from './timer-batch.ts';

export interface TimerAdministrationOptions
  extends Pick<LeaderContext, 'acrossTerms' | 'clock' | 'definitions' | 'state' | 'term'> {
  readonly appender: Pick<Appender, 'appendNow' | 'isClosing' | 'timers'>;
}

/** See {@link PartitionTimers}. */
export class TimerAdministration implements PartitionTimers {
  readonly #options: TimerAdministrationOptions;

  constructor(options: TimerAdministrationOptions) {
    this.#options = options;
  }

  async list(route: GroupRoute | null, limit: number, deadline: number): Promise<TimerPage> {
    const { clock, state } = this.#options;
    await confirmBy(this.#options, deadline, () => {});
    if (route !== null) {
      const timers = this.#describe(this.#numberOf(route));
      return { timers: timers.slice(0, limit), total: timers.length };
    }
    const first = new FirstItems<PendingTimer>(limit, (a, b) => a.dueMs - b.dueMs);
    const groups: GroupNumber[] = [];
    for (const group of state.timers.dueGroups(NEVER)) if (groups.push(group) === limit) break;
    const slices = timeSlices(clock, 'records');
    for (const group of groups) {
      if (slices.over) await slices.next();
      if (state.timers.has(group)) for (const timer of this.#describe(group)) first.add(timer);
    }
    return { timers: first.take(), total: state.timers.count };
  }

  async ofHandlers(route: GroupRoute, subscription: number, deadline: number): Promise<readonly Timer[]> {
    await confirmBy(this.#options, deadline, () => {});
    return this.#options.state.timers
      .of(this.#numberOf(route))
      .filter((one) => ownerOf(one) === subscription);
  }

  async cancel(route: GroupRoute, name: string, deadline: number): Promise<boolean> {
    const { appender, state } = this.#options;
    await confirmBy(this.#options, deadline, () => {});
    const group = this.#numberOf(route);
    const isMeant = (timer: Timer): boolean => timer.name === name && isPending(timer);
    if (!state.timers.of(group).some(isMeant)) return false;
    const timers = appender.timers.of(group).filter(isMeant);
    if (appender.isClosing(group) || timers.length === 0) {
      throw new RefusalError('NOT_READY', 'the timer fires, moves or is cancelled at this moment; try again');
    }
    const answer = await appender.appendNow(
      timerBatch(state, new Map([[group, timers]]), 'cancel'),
      deadline,
    );
    const error = answer.type === 'receipt' ? answer.errors[0] : answer;
    if (error === undefined) return true;
    const outcome = answer.type === 'receipt' || answer.notApplied ? 'not-applied' : 'unknown';
    throw new RefusalError(error.code, error.message, { outcome });
  }

  /** NO_GROUP: the group is not in memory, so it has no timers. */
  #numberOf({ group, routeEpoch }: GroupRoute): GroupNumber {
    const { state } = this.#options;
    const number = groupAt(state, Buffer.from(group, 'utf8'), routeEpoch);
    if (state.former.has(number)) throw new RefusalError('STALE_ROUTE', 'the group moves; try again');
    return number;
  }

  #describe(number: GroupNumber): PendingTimer[] {
    const { definitions, state } = this.#options;
    const group = state.nameOf(keyOfGroup(number));
    return state.timers
      .of(number)
      .filter(isPending)
      .map((timer) => ({
        group,
        name: timer.name,
        dueMs: timer.due,
        messageBytes: timer.message.length,
        subscription: definitions.subscriptionById(ownerOf(timer) as SubscriptionId)?.name ?? '',
      }));
  }
}
