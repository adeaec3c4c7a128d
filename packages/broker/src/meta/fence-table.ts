import { RefusalError } from '@seriatim/protocol';
import type { Attempt } from '@seriatim/protocol/attempts';

/** Most fences of sends that the cluster keeps, and of actions. The oldest go first. */
export const FENCES_MAX = 16_384;
export const FENCED_MESSAGE = 'the caller has given up this attempt';
const SEND_PREFIX = 'send ';

/** What any command in JSON can carry beside its own fields. */
export interface Fencing {
  /** The attempts on whose behalf it was sent. It is refused if one of them is fenced. */
  readonly attempts?: readonly string[] | undefined;
  /** Attempts to fence first. */
  readonly fences?: readonly string[] | undefined;
}

/** The same for a change that goes to the leader of a partition. */
export interface Stamp {
  readonly attempts: readonly string[];
  readonly fences: readonly string[];
}

/** The attempt may have taken effect before its fence. */
export const fencedRefusal = (): RefusalError =>
  new RefusalError('DEADLINE', FENCED_MESSAGE, { outcome: 'unknown' });

/** The ids of the attempts that their callers have given up. These must change nothing any more. */
export class FenceTable {
  // The oldest first. An outage fences many sends, which must not displace the actions.
  readonly #actions = new Set<string>();
  readonly #sends = new Set<string>();

  constructor(ids: readonly string[] = []) {
    this.add(ids);
  }

  has(id: string): boolean {
    return this.#setOf(id).has(id);
  }

  hasAny(ids: readonly string[]): boolean {
    return ids.some((id) => this.has(id));
  }

  add(ids: readonly string[]): void {
    for (const id of ids) this.#setOf(id).add(id);
    for (const set of [this.#actions, this.#sends]) {
      for (const oldest of set) {
        if (set.size <= FENCES_MAX) break;
        set.delete(oldest);
      }
    }
  }

  delete(id: string): void {
    this.#setOf(id).delete(id);
  }

  get isEmpty(): boolean {
    return this.#actions.size + this.#sends.size === 0;
  }

  get actions(): readonly string[] {
    return [...this.#actions];
  }

  /** The actions come first. */
  get all(): readonly string[] {
    return [...this.#actions, ...this.#sends];
  }

  /** Undefined until the first fence, so that the images of earlier releases keep their bytes. */
  document(): readonly string[] | undefined {
    return this.isEmpty ? undefined : this.all;
  }

  #setOf(id: string): Set<string> {
    return id.startsWith(SEND_PREFIX) ? this.#sends : this.#actions;
  }
}

/** Marks an id as that of a send. */
export const sendId = (id: string): string => SEND_PREFIX + id;

export const attemptId = ({ client, number }: Omit<Attempt, 'givenUp'>): string => `${client} ${number}`;

export const givenUpIds = ({ client, givenUp }: Attempt): string[] =>
  givenUp.map((number) => attemptId({ client, number }));

/** `own` is the node's id for the attempt: the client may name none, or never come back. */
export const stampOf = (own: string, attempt: Attempt | undefined): Stamp =>
  attempt === undefined
    ? { attempts: [own], fences: [] }
    : { attempts: [own, attemptId(attempt)], fences: givenUpIds(attempt) };
