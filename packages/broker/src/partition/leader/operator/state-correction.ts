import { decodeStoredState, encodeStoredState, RefusalError } from '@seriatim/protocol';
import { type GroupKey, groupOfKey } from '../../state/group-key.ts';
import { NO_STATE } from '../../state/steps/step-command.ts';
import type { SubscriptionDispatcher } from '../dispatch/subscription-dispatcher.ts';
import { ANSWER_MILLISECONDS } from '../moves/ask-partitions.ts';
import { committedState, type MovedStatesOptions } from '../steps/moved-states.ts';

/**
 * Puts an operator's state into the newest StoredState of a group, whose other fields stay. Only
 * the leader can do that while steps run, because it alone knows those that are not committed.
 */
export class StateCorrection {
  readonly #options: MovedStatesOptions;
  readonly #dispatcher: SubscriptionDispatcher;
  readonly #key: GroupKey;
  readonly #state: Uint8Array;
  /** A committed StoredState, and the checksum that the group had when the read began. */
  #read: { readonly stored: Uint8Array; readonly checksum: number } | null = null;

  constructor(
    options: MovedStatesOptions,
    dispatcher: SubscriptionDispatcher,
    key: GroupKey,
    state: Uint8Array,
  ) {
    this.#options = options;
    this.#dispatcher = dispatcher;
    this.#key = key;
    this.#state = state;
  }

  /** The encoded StoredState to propose now. Null: call {@link read} first. */
  get stored(): Uint8Array | null {
    const { effects } = this.#dispatcher.progress;
    const read = this.#read?.checksum === effects.checksumOf(this.#key) ? this.#read.stored : undefined;
    const newest = effects.stateOf(this.#key) ?? read;
    return newest === undefined
      ? null
      : encodeStoredState({ ...decodeStoredState(newest), state: this.#state });
  }

  /** Reads the committed state. A damaged one counts as empty. */
  async read(): Promise<void> {
    const { applied, clock, progress } = this.#dispatcher;
    if (progress.effects.stateOf(this.#key) !== undefined) return;
    const checksum = progress.effects.checksumOf(this.#key);
    const question = { subscription: applied.id };
    const deadline = clock.now() + ANSWER_MILLISECONDS;
    const stored = await committedState(this.#options, groupOfKey(this.#key), question, deadline).catch(
      (error: unknown) => {
        if (error instanceof RefusalError && error.code === 'RECORDS_DAMAGED') return NO_STATE;
        throw error;
      },
    );
    this.#read = { stored, checksum };
  }
}
