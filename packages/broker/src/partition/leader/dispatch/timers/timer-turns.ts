import type { GroupKey } from '../../../state/group-key.ts';
import { FLAG_TIMER_AHEAD } from '../../../state/subscription-rows.ts';
import { firedMessage } from '../../../state/timers/fired-message.ts';
import type { ActiveGroup } from '../active-group.ts';
import { RunList } from '../collections/run-pool.ts';
import type { DeliveryBuilder } from '../delivery-builder.ts';
import type { GroupPositions } from '../group-positions.ts';
import type { Lease } from '../lease.ts';
import type { LeaseHolder } from '../lease-holder.ts';
import { encodeStandIn } from '../stand-in.ts';
import { HandlerTimers, type HandlerTimersOptions } from './handler-timers.ts';
import { type Next, TimerOrder, type TimerOrderOptions } from './timer-order.ts';
import { TimerWaits, type TimerWaitsOptions } from './timer-waits.ts';

export interface TimerTurnsOptions
  extends Omit<HandlerTimersOptions, 'progress'>,
    Omit<TimerOrderOptions, 'timers'>,
    Omit<TimerWaitsOptions, 'timers'> {
  readonly positions: GroupPositions;
}

/** Begins the turns of a subscription with steps as {@link TimerOrder} decides. */
export class TimerTurns {
  readonly list: HandlerTimers;
  readonly order: TimerOrder;
  readonly #options: TimerTurnsOptions;
  readonly #waits: TimerWaits;

  constructor(options: TimerTurnsOptions) {
    const timers = new HandlerTimers(options);
    this.list = timers;
    this.#options = options;
    this.order = new TimerOrder({ ...options, timers });
    this.#waits = new TimerWaits({ ...options, timers });
  }

  /** True while the group waits until its timers are known, or until its next one has fired. */
  waits(key: GroupKey): boolean {
    return this.#waits.has(key);
  }

  /** Null: the group has nothing to deliver now. It is offered again when it has. */
  grantLease(group: ActiveGroup, consumer: LeaseHolder, stored: Uint8Array): Lease | null {
    const { groups } = this.#options;
    group.queued = false;
    const next = this.#skipStale(group, stored);
    if (next.type === 'wait') this.#waits.add(group.key);
    if (next.type === 'skip') groups.free(group);
    if (next.type === 'wait' || next.type === 'skip') return null;
    const ahead = next.type === 'ahead' ? next.timer : null;
    this.#markAhead(group, ahead !== null);
    if (ahead === null) this.applyCancels(group);
    return groups.grantLease(group, consumer, ahead);
  }

  /**
   * For a lease without a message in flight. Returns it, or replaces it like {@link grantLease}.
   */
  reviewLease(lease: Lease, stored: Uint8Array): Lease | null {
    const { group, holder } = lease;
    if (group.readAheadMessages === 0) return lease;
    const { type } = this.order.next(group, stored);
    if (type === 'messages' || type === 'timer') {
      this.applyCancels(group);
      return lease;
    }
    this.#options.groups.releaseLease(group);
    return this.grantLease(group, holder, stored);
  }

  /**
   * Applies the cancels that are stored with the head, so that they hold even if the head fails.
   */
  applyCancels(group: ActiveGroup): void {
    const names = this.order.cancelled(group, group.settled + 1);
    if (names.length === 0) return;
    this.list.end(group.key, names);
    this.#options.positions.writeRow(group, false);
  }

  /** Like DeliveryBuilder.add, for the run that has just been put in flight. */
  add(builder: DeliveryBuilder, run: number, lease: Lease, attempts: number): void {
    const { pool, progress, state } = this.#options;
    const { ahead, group } = lease;
    if (ahead === null) {
      const due = this.order.dueOf(group, pool.sequence[run] as number);
      if (due !== undefined) pool.timestamp[run] = due;
      builder.add(pool, run, lease, attempts);
      return;
    }
    const stored = {
      message: firedMessage(state.nameOf(group.key), ahead),
      routeEpoch: this.list.routeEpochOf(group.key, ahead),
    };
    const message = progress.rows.replacements.get(group.key) ?? stored.message;
    const data = encodeStandIn({ message, routeEpoch: group.routeEpoch }, stored, ahead.fired.sequence);
    const list = new RunList();
    pool.push(list, ahead.fired.offset, ahead.fired.sequence, 1, ahead.due, data, 0, data.length);
    builder.add(pool, list.first, lease, attempts);
    pool.releaseAll(list);
  }

  /**
   * Settles the heads that no handler gets. Returns `skip` only if no message is left to look at.
   */
  #skipStale(group: ActiveGroup, stored: Uint8Array): Next {
    const { groups, pool, positions } = this.#options;
    for (;;) {
      const next = this.order.next(group, stored);
      if (next.type !== 'skip') return next;
      const sequence = pool.sequence[group.readAhead.first] as number;
      groups.putInFlight(group, 1);
      positions.settleTo(group, sequence);
      if (group.readAheadMessages === 0) return next;
    }
  }

  #markAhead(group: ActiveGroup, isAhead: boolean): void {
    const { positions, progress } = this.#options;
    const flags = progress.rows.flagsOf(group.key);
    if (((flags & FLAG_TIMER_AHEAD) !== 0) === isAhead) return;
    // If the timer is gone, so is all that the row says about it.
    positions.writeRow(group, !isAhead);
    if (isAhead) progress.rows.setFlags(progress.rowOf(group.key), flags | FLAG_TIMER_AHEAD);
  }
}
