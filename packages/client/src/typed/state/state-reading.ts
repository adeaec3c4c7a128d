import { Draft } from './draft.ts';
import { hasForeignNumber } from './json-text.ts';
import { Origins } from './origins.ts';
import { shows } from './shows.ts';
import { type Snapshot, snapshotOf } from './snapshot.ts';

/** A stored state, and the schema's output for it before a handler could change that. */
export class StateReading {
  readonly #stored: string;
  /** Null in the common case: the output shows all that is stored, so `set` needs no merge. */
  readonly #read: Snapshot | null;
  #origins: Origins | undefined;

  constructor(stored: string, output: unknown) {
    this.#stored = stored;
    // It parses the text again, because a schema can change the value that it gets.
    const showsAll = !hasForeignNumber(stored) && shows(output, JSON.parse(stored));
    this.#read = showsAll ? null : snapshotOf(output);
  }

  /** Compares a new state with this one. Null: it can be stored as it is. */
  draftOf(state: unknown, wasRead: boolean): Draft | null {
    if (this.#read === null) return null;
    this.#origins ??= new Origins(this.#stored, this.#read);
    return new Draft(snapshotOf(state), this.#origins, wasRead);
  }
}
