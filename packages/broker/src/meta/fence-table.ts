import type { Attempt } from '@seriatim/protocol/attempts';

/** Most fences that the cluster keeps. Each further one displaces the oldest. */
export const FENCES_MAX = 16_384;
export const FENCED_MESSAGE = 'the caller has given up this attempt';

/** What any command in JSON can carry beside its own fields, from feature level 10 on. */
export interface Fencing {
  /** The attempts on whose behalf it was sent. It is refused if one of them is fenced. */
  readonly attempts?: readonly string[] | undefined;
  /** Attempts to fence first. */
  readonly fences?: readonly string[] | undefined;
}

interface FenceDocument {
  readonly total: number;
  readonly ids: readonly string[];
}

/** The ids of the attempts that their callers have given up. These must change nothing any more. */
export class FenceTable {
  /** Counts the displaced fences too, so it tells which of two replicas is behind. */
  #total: number;
  /** The oldest first. */
  readonly #ids: Set<string>;

  constructor({ total, ids }: FenceDocument = { total: 0, ids: [] }) {
    this.#total = total;
    this.#ids = new Set(ids);
  }

  get total(): number {
    return this.#total;
  }

  has(id: string): boolean {
    return this.#ids.has(id);
  }

  hasAny(ids: readonly string[]): boolean {
    return ids.some((id) => this.has(id));
  }

  add(ids: readonly string[]): void {
    const before = this.#ids.size;
    for (const id of ids) this.#ids.add(id);
    this.#total += this.#ids.size - before;
    for (const oldest of this.#ids) {
      if (this.#ids.size <= FENCES_MAX) return;
      this.#ids.delete(oldest);
    }
  }

  /** Undefined until the first fence, so that images below feature level 10 keep their bytes. */
  document(): FenceDocument | undefined {
    return this.#total === 0 ? undefined : { total: this.#total, ids: [...this.#ids] };
  }
}

export const attemptId = ({ client, number }: Omit<Attempt, 'givenUp'>): string => `${client} ${number}`;

export const givenUpIds = ({ client, givenUp }: Attempt): string[] =>
  givenUp.map((number) => attemptId({ client, number }));
