/** Calculates what the deletion of a group does in one subscription. */
import type { Actor } from '../../../contracts/subscription.ts';
import { type GroupKey, groupOfKey } from '../../state/group-key.ts';
import { encodeSteps, NO_STATE } from '../../state/steps/step-command.ts';
import { ACTION_NAMES, encodeAction } from '../../state/subscription-command.ts';
import { FLAG_BEHIND, NO_ROW, type Row, SubscriptionRows } from '../../state/subscription-rows.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import { look, type Seen, standingBy } from './group-standing.ts';

const NO_REPLACEMENT = new Uint8Array(0);

/** One subscription's part of a deletion. */
export interface PlannedAction {
  readonly command: Uint8Array;
  /** Updates the leader's memory. Call it as soon as Raft has accepted the command. */
  adopt(): void;
}

/** Finds where a subscription stands in a group that takes no appends, and settles the rest. */
export class DeletedStanding {
  readonly #dispatcher: SubscriptionDispatcher;
  readonly #key: GroupKey;
  #seen: Seen | null = null;

  constructor(dispatcher: SubscriptionDispatcher, key: GroupKey) {
    this.#dispatcher = dispatcher;
    this.#key = key;
  }

  /** True if {@link plan} needs no {@link read} at this moment. */
  get isKnown(): boolean {
    const before = this.#row;
    return before !== null && (!this.#mayLackMessages(before) || this.#seen?.from === before.next);
  }

  /** Rejects like LogReader.read. */
  async read(): Promise<void> {
    const dispatcher = this.#dispatcher;
    this.#seen = await look(dispatcher, this.#key, this.#row?.next ?? dispatcher.window.floor);
  }

  /** Call it only while {@link isKnown} is true, and after the progress has been proposed. */
  plan({ who, why }: Actor): PlannedAction {
    const [dispatcher, key] = [this.#dispatcher, this.#key];
    const { applied, clock, progress, state } = dispatcher;
    const before = this.#row ?? NO_ROW;
    const { routeEpoch, lastSequence, lastOffset } = state.records.status(groupOfKey(key));
    const { deadLetters } = before;
    const row = { ...NO_ROW, routeEpoch, settled: lastSequence, next: lastOffset + 1, deadLetters };
    const rows = new SubscriptionRows();
    rows.setRow(rows.add(key), row);

    const firstStored = this.#mayLackMessages(before)
      ? (this.#seen?.head?.sequence ?? lastSequence + 1)
      : before.settled + 1;
    const lost = this.#countsOwnLosses(before) ? firstStored - 1 - before.settled : 0;
    const told = progress.totalsTold;
    const done = told.done + lost + lastSequence + 1 - firstStored;
    const totals = { floor: told.floor, done, lost: told.lost + lost };

    const about = { time: clock.wallTime(), subscription: applied.id, generation: applied.generation };
    const action = { action: ACTION_NAMES.indexOf('delete'), headBefore: before.settled + 1, who, why };
    const inner = encodeAction({ ...about, ...action, replacement: NO_REPLACEMENT }, totals, rows, key);
    const values = [{ group: groupOfKey(key), replaces: 0, stored: NO_STATE }];
    const { source } = progress.effects;
    return {
      command: dispatcher.timers === null ? inner : encodeSteps({ ...about, inner, values, source }, [], 0),
      adopt() {
        progress.rows.details.delete(key);
        dispatcher.takeRow(key, row, { restarts: true, replacement: NO_REPLACEMENT, totals });
      },
    };
  }

  get #row(): Row | null {
    return standingBy(this.#dispatcher, this.#key, this.#seen);
  }

  /** True if retention may have removed unsettled messages. */
  #mayLackMessages({ next, settled }: Row): boolean {
    const { state } = this.#dispatcher;
    return next < state.lowWatermark && settled < state.lastSequenceOf(this.#key);
  }

  /** False if the scan counts the group's removed messages, or has counted them. */
  #countsOwnLosses({ flags }: Row): boolean {
    return (flags & FLAG_BEHIND) !== 0 || this.#dispatcher.groups.active.get(this.#key)?.empty === false;
  }
}
