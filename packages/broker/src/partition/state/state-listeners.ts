import type { Leadership } from '@seriatim/multiraft';
import type { Entry } from '@seriatim/raft';
import type { GroupNumber } from './group-key.ts';
import type { SleepCommand } from './sleep-record.ts';
import type { CarryCommand } from './steps/carry-command.ts';
import type { DecodedSteps } from './steps/step-command.ts';

/** The listeners of a partition's state. A listener may add and remove listeners in its call. */
export class StateListeners {
  /** Each registration has its own object, so that a listener can be added twice. */
  readonly #registrations = new Set<{ readonly listener: StateListener; readonly number: number }>();
  #added = 0;

  /** Returns a function that removes the listener. It is then never called again. */
  add(listener: StateListener): () => void {
    const registration = { listener, number: this.#added++ };
    this.#registrations.add(registration);
    return () => void this.#registrations.delete(registration);
  }

  /** Calls the listeners, oldest first. One that is added meanwhile misses this event. */
  notify(call: (listener: StateListener) => void): void {
    const added = this.#added;
    for (const { listener, number } of this.#registrations) {
      if (number >= added) return;
      call(listener);
    }
  }

  /** The oldest listener that has a method. */
  find(method: keyof StateListener): StateListener | undefined {
    return [...this.#registrations].find(({ listener }) => listener[method] !== undefined)?.listener;
  }
}

/** Hears what applying an entry has changed. The state itself has no side effects. */
export interface StateListener {
  /** Records up to the new high watermark can be read. */
  advanced?(): void;
  /** An entry adds or deletes messages of these groups. The high watermark has not moved yet. */
  changed?(groups: readonly GroupNumber[]): void;
  /**
   * Retention removed the records below `lowWatermark`, or an image with this low watermark was
   * restored.
   */
  removed?(lowWatermark: number, firstIndex: number): void;
  /**
   * An image replaced the state. The segments must hold the entries from `firstIndex` on, with the
   * records up to `nextOffset`.
   */
  restored?(firstIndex: number, nextOffset: number): void;
  leadership?(leadership: Leadership): void;
  /** See StateMachine.prepareTransfer. Only one listener may have this method. */
  prepareTransfer?(ready: () => void): (() => void) | undefined;
  /** A run has changed a group's timers, or a move has brought them. */
  timersChanged?(group: GroupNumber): void;
  /** An entry has brought ids. */
  idsAdded?(): void;
  /** An entry has brought states, sends or replies. */
  stepped?(entry: Entry, command: DecodedSteps): void;
  /** An entry has replaced entries of an outbox. `forwarded` follows. */
  sendsCarried?(entry: Entry, command: CarryCommand): void;
  /** An outbox has become shorter. */
  forwarded?(): void;
  /** The group `name[start, end)` came into memory. Its command is still being applied. */
  groupAdded?(name: Uint8Array, start: number, end: number): void;
  /** These groups moved away. */
  sealed?(names: readonly string[]): void;
  /** Retention ended sleeping groups. Numbers from this one on may be free again. */
  freed?(from: GroupNumber): void;
  /** A group woke, and the subscriptions have its counts of dead letters again. */
  lettersRestored?(group: GroupNumber): void;
  /** A sleep command was applied. */
  slept?(command: SleepCommand): void;
  /** These groups ended or went to sleep. New groups may get the numbers of those that ended. */
  forgotten?(groups: readonly GroupNumber[]): void;
  /** A subscription was created, reset or deleted in this partition. */
  repositioned?(subscription: number): void;
}
