import type { GroupOutbox, StepFigures, StuckSend } from '../../../contracts/steps.ts';
import { Listeners } from '../../../runtime/listeners.ts';
import { groupNumbers } from '../../state/former-groups.ts';
import { type GroupNumber, keyOfGroup } from '../../state/group-key.ts';
import { Forwarder, type ForwarderOptions } from './forwarder.ts';

export type OutboxesOptions = Omit<ForwarderOptions, 'onTick'>;

/** Runs a forwarder for each outbox of a partition. */
export class Outboxes {
  /** Notified regularly while sends are open, because an outbox might have space again. */
  readonly ticked: Listeners = new Listeners();
  readonly #options: OutboxesOptions;
  readonly #forwarders = new Map<number, Forwarder>();

  constructor(options: OutboxesOptions) {
    this.#options = options;
  }

  /** Call it when the term is confirmed. */
  start(): void {
    const { entries, term } = this.#options;
    term.listen({
      stepped: ({ index, data }) => {
        entries.add(index, data);
        this.#check();
      },
      forwarded: () => this.#endEmptied(),
    });
    this.#check();
  }

  /** True while the subscription must deliver nothing, because its outbox or the disk is full. */
  isBlocked(subscription: number): boolean {
    return this.#forwarders.get(subscription)?.isFull === true || !this.#options.diskHasReserve();
  }

  /** True if a target might lack a send of the group. */
  hasUnsent(subscription: number, group: GroupNumber): boolean {
    return this.#forwarders.get(subscription)?.hasUnsent(keyOfGroup(group)) === true;
  }

  /** See PartitionSteps.groupOutbox. */
  describe(subscription: number, name: string): GroupOutbox {
    const forwarder = this.#forwarders.get(subscription);
    const keys = groupNumbers(this.#options.state, name).map((group) => keyOfGroup(group));
    const disk = { topic: this.#options.topic, group: '', messages: 0, code: 'DISK_FULL' };
    const blockedBy = forwarder?.isFull
      ? forwarder.oldestTarget()
      : this.isBlocked(subscription)
        ? disk
        : null;
    return { unsent: forwarder?.unsentOf(keys) ?? [], blockedBy };
  }

  stuckSend(subscription: number): StuckSend | undefined {
    return this.#forwarders.get(subscription)?.stuckSend();
  }

  figures(subscription: number): StepFigures {
    const { outboxes, tables } = this.#options.state.steps;
    const { count: states = 0, bytes: stateBytes = 0 } = tables.get(subscription) ?? {};
    const unsent = outboxes.get(subscription)?.sends ?? 0;
    return { states, stateBytes, unsent, isBlocked: this.isBlocked(subscription) };
  }

  #check(): void {
    for (const id of this.#options.state.steps.outboxes.keys()) {
      const forwarder = this.#forwarders.get(id) ?? this.#open(id);
      forwarder.check();
    }
  }

  #open(subscription: number): Forwarder {
    const term = this.#options.term.portion();
    const forwarder = new Forwarder(
      { ...this.#options, term, onTick: () => this.ticked.notify() },
      subscription,
    );
    this.#forwarders.set(subscription, forwarder);
    return forwarder;
  }

  #endEmptied(): void {
    for (const [id, forwarder] of this.#forwarders) {
      if (this.#options.state.steps.outboxes.has(id)) continue;
      forwarder.end();
      this.#forwarders.delete(id);
    }
  }
}
