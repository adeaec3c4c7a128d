import type { Outcome } from '@seriatim/protocol';
import { type Ledger, nameOf, type Stored } from './ledger.ts';

/** A call that sets or cancels a timer. All times are true times. */
export interface TimerCall {
  readonly group: string;
  /** The value of the message that travels with the change, if there is one. */
  readonly carrier: string | undefined;
  /** The timer's unique value, and its earliest due time. Null: the call cancels. */
  readonly timer: { readonly value: string; readonly due: number } | null;
  outcome: Outcome | 'applied';
  /** The call that cancels or replaces this timer. */
  next?: TimerCall;
}

/** Holds the messages of timers in the ledger against the calls of the producers. */
export class TimerChecker {
  readonly calls: TimerCall[] = [];
  /** The only node has had a wrong clock, so it can't know when a timer is due. */
  isTimeLost = false;
  readonly #ledger: Ledger;

  constructor(ledger: Ledger, faults: string[]) {
    this.#ledger = ledger;
    ledger.onFired = (message) => {
      const rule = this.#brokenBy(message);
      if (rule !== undefined) faults.push(`${rule}: a timer has sent ${nameOf(message)}`);
    };
  }

  /** The values of the timers that must still fire. */
  owed(): string[] {
    return this.calls.flatMap((call) => {
      const stays = this.#isApplied(call) && (call.next?.outcome ?? 'not-applied') === 'not-applied';
      const { group, timer } = call;
      return timer && stays && !this.isTimeLost && !this.isStored(group, timer.value) ? timer.value : [];
    });
  }

  isStored(group: string, value: string | undefined): boolean {
    return this.#ledger.of(group).some((message) => message.value === value);
  }

  #brokenBy({ group, value, storedAt }: Stored): string | undefined {
    const call = this.calls.find((one) => one.group === group && one.timer?.value === value);
    if (!call?.timer || call.outcome === 'not-applied') return 'timer not set';
    if (call.carrier !== undefined && !this.isStored(group, call.carrier)) return 'timer not set';
    if (this.isStored(group, value)) return 'timer twice';
    if (call.next !== undefined && this.#isApplied(call.next)) return 'timer cancelled';
    return storedAt < call.timer.due && !this.isTimeLost ? 'timer early' : undefined;
  }

  #isApplied({ outcome, group, carrier }: TimerCall): boolean {
    return outcome === 'applied' || this.isStored(group, carrier);
  }
}
