/**
 * A client numbers its attempts, and names those that it has given up. The cluster fences these, so
 * that they change nothing if they arrive late. See docs/decisions/network/053-late-requests.md.
 */

/** Its value is the client's token, the attempt's number, and the numbers that are given up. */
export const ATTEMPT_HEADER = 'seriatim-attempt';
/** Most numbers that one header gives up. A client forgets the oldest ones beyond that. */
export const GIVEN_UP_MAX = 256;

/** One attempt of a call. */
export interface Attempt {
  /** A random token. */
  readonly client: string;
  readonly number: number;
  /** Earlier attempts of the same method, whose outcome the client has never learned. */
  readonly givenUp: readonly number[];
}

/** The value of {@link ATTEMPT_HEADER}. */
export const attemptHeader = ({ client, number, givenUp }: Attempt): string =>
  [client, number, ...givenUp].join(' ');

/** The attempts of one client, over all its connections. */
export class Attempts {
  readonly client: string;
  readonly #givenUp = new Map<string, readonly number[]>();
  #last = 0;

  constructor(client: string) {
    this.client = client;
  }

  /** True if the next attempt of the method has to name earlier ones. */
  hasGivenUp(method: string): boolean {
    return this.#givenUpOf(method).length > 0;
  }

  begin(method: string): Attempt {
    return { client: this.client, number: ++this.#last, givenUp: this.#givenUpOf(method) };
  }

  /** Call it when an attempt ends with an unknown outcome, before its repeat begins. */
  giveUp(method: string, { number }: Attempt): void {
    const earlier = this.#givenUpOf(method);
    if (!earlier.includes(number)) this.#givenUp.set(method, [...earlier, number].slice(-GIVEN_UP_MAX));
  }

  /** The cluster has taken over the numbers that this attempt named. */
  succeed(method: string, { givenUp }: Attempt): void {
    if (givenUp.length === 0) return;
    const left = this.#givenUpOf(method).filter((number) => !givenUp.includes(number));
    this.#givenUp.set(method, left);
  }

  #givenUpOf(method: string): readonly number[] {
    return this.#givenUp.get(method) ?? [];
  }
}
