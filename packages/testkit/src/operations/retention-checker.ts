import type { DeliveryChecker } from './delivery-checker.ts';
import type { Knowledge, Period } from './knowledge.ts';
import { type Ledger, nameOf, ORDERS, type Stored } from './ledger.ts';

/** A leader can refuse for so long after the cause has ended, because it looks only now and then. */
const REFUSAL_LAG_MILLISECONDS = 1_000;

/** When the subscription gives up a message, and when that may have been in force. */
export interface Expiry extends Period {
  /** Milliseconds, or the topic's retention. Infinity: never. */
  readonly after: number | 'retention';
  /** When the call that sets it can take effect. */
  readonly call: Period;
}

/**
 * Retention removes no message that the subscription without steps has not settled, unless it is
 * older than the subscription's expiry. It counts as lost then. Only such messages cause refusals.
 */
export class RetentionChecker {
  readonly expiries: Expiry[] = [];
  /** When nodes may have seen that a disk is nearly full. */
  readonly fullDisks: Period[] = [];
  readonly #ledger: Ledger;
  readonly #deliveries: DeliveryChecker;
  readonly #knowledge: Knowledge;
  readonly #faults: string[];
  /** The removed messages that had expired, and were not known to be settled. */
  readonly #expired: Stored[] = [];

  constructor(ledger: Ledger, deliveries: DeliveryChecker, knowledge: Knowledge, faults: string[]) {
    this.#ledger = ledger;
    this.#deliveries = deliveries;
    this.#knowledge = knowledge;
    this.#faults = faults;
    ledger.onRemoved = (message) => this.#checkRemoval(message);
  }

  /**
   * The least and the most that `lost` may be once nothing is unsettled. They differ only by
   * messages whose removal met their settlement or a reset.
   */
  lostRange(): readonly [least: number, most: number] {
    const resets = this.#deliveries.commands.filter(({ type }) => type.startsWith('reset'));
    const certain = this.#expired.filter(
      (message) =>
        !this.#deliveries.mayBeSettled(message) && resets.every(({ until }) => until < message.removedAt),
    );
    const possible = this.#expired.filter(({ removedAt }) => removedAt >= this.#deliveries.lastResetFrom);
    return [certain.length, possible.length];
  }

  /** Checks a send that got BACKLOG_FULL. Everybody knew the time before `since` when it began. */
  refused(text: string, subscription: string, since: number): void {
    const from = since - REFUSAL_LAG_MILLISECONDS;
    const fail = (why: string): void => void this.#faults.push(`refused: ${why}, but a send gets "${text}"`);
    const hasLimit = this.#retentionsSince(from).some(({ retentionBytes }) => retentionBytes > 0);
    if (!hasLimit && this.fullDisks.every(({ until }) => until < from)) fail('there is room');
    const isOpen = (message: Stored): boolean =>
      message.removedAt >= from && !this.#deliveries.staysSettledSince(message, from);
    if (text.includes(`"${subscription}"`) && !this.#ledger.all(ORDERS).some(isOpen))
      fail('all messages are settled');
  }

  #checkRemoval(message: Stored): void {
    const { now } = this.#knowledge;
    if (message.topic !== ORDERS || this.#deliveries.staysSettledSince(message, now)) return;
    if (message.stampedAfter + this.#shortestExpiry() <= now) this.#expired.push(message);
    else if (!this.#deliveries.mayBeSettled(message))
      this.#faults.push(
        `retention: ${nameOf(message)} is removed after ${Math.round(now - message.storedAt)} ms, although it is not settled`,
      );
  }

  #shortestExpiry(): number {
    const { horizon } = this.#knowledge;
    const ages = this.#retentionsSince(horizon).map(({ retentionMs }) => retentionMs || Infinity);
    const possible = this.expiries.filter(({ until }) => until >= horizon);
    return Math.min(...possible.flatMap(({ after }) => (after === 'retention' ? ages : after)));
  }

  #retentionsSince(time: number): Ledger['retentions'] {
    return this.#ledger.retentions.filter(({ topic, until }) => topic === ORDERS && until >= time);
  }
}
