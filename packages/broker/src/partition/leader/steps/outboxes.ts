import type { GroupOutbox, StepFigures, StuckSend } from '../../../contracts/steps.ts';
import { groupNumbers } from '../../state/former-groups.ts';
import { Forwarder, type ForwarderOptions } from './forwarder.ts';

/** Runs a forwarder for each outbox of a partition, while this replica leads. */
export class Outboxes {
  readonly #options: ForwarderOptions;
  readonly #forwarders = new Map<number, Forwarder>();
  /** 0: this replica does not lead. */
  #term = 0;

  constructor(options: ForwarderOptions) {
    this.#options = options;
    options.state.listen({
      leadership: ({ leads, confirmed, term }) => this.#lead(leads && confirmed ? term : 0),
      stepped: ({ index, data }) => {
        if (this.#term > 0) options.entries.add(index, data);
        this.#check();
      },
      forwarded: () => this.#endWhere((id) => !options.state.steps.outboxes.has(id)),
    });
  }

  close(): void {
    this.#lead(0);
  }

  /** True while the subscription must deliver nothing, because its outbox or the disk is full. */
  isBlocked(subscription: number): boolean {
    return this.#forwarders.get(subscription)?.isFull === true || !this.#options.diskHasReserve();
  }

  /** True if a target might lack a send of the group. Only the leader can ask. */
  hasUnsent(subscription: number, group: number): boolean {
    return this.#forwarders.get(subscription)?.hasUnsent(group + 1) === true;
  }

  /** See PartitionSteps.groupOutbox. */
  describe(subscription: number, name: string): GroupOutbox {
    const forwarder = this.#forwarders.get(subscription);
    const keys = groupNumbers(this.#options.state, name).map((group) => group + 1);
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

  #lead(term: number): void {
    if (term === this.#term) return;
    this.#term = term;
    this.#endWhere(() => true);
    this.#options.entries.clear();
    this.#check();
  }

  #check(): void {
    if (this.#term === 0) return;
    for (const id of this.#options.state.steps.outboxes.keys()) {
      const forwarder = this.#forwarders.get(id) ?? new Forwarder(this.#options, id);
      this.#forwarders.set(id, forwarder);
      forwarder.check();
    }
  }

  #endWhere(isOver: (subscription: number) => boolean): void {
    for (const [id, forwarder] of this.#forwarders) {
      if (!isOver(id)) continue;
      forwarder.end();
      this.#forwarders.delete(id);
    }
  }
}
