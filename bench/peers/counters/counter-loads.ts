import { randomBelow } from '../../../test/support/random.mjs';
import { closedLoop } from '../clients/closed-loop.ts';
import type { Remote } from '../remote.ts';

/** Adds 1 to the counter of a key, once for each id, and returns the total. */
export type Add = (key: string, id: string) => Promise<number>;

/** How a caller reaches the counter. Each system has some of these ways. */
export type Way = 'SDK' | 'HTTP' | 'transaction' | 'procedure';

export interface CallLoad {
  readonly callers: number;
  readonly keys: number;
  readonly seconds: number;
}

export const HOT_KEY: CallLoad = { callers: 64, keys: 1, seconds: 1 };
export const MANY_KEYS: CallLoad = { callers: 256, keys: 10_000, seconds: 2 };

/** A running system. */
export interface Counters {
  readonly caller: Remote<CounterLoads>;
  /** Ends the processes that must not be killed. */
  close?(): Promise<void>;
}

/** Puts the same calls on each system. */
export class CounterLoads<Name extends string = Way> {
  readonly #ways: Partial<Record<Name, Add>>;
  #calls = 0;

  constructor(ways: Partial<Record<Name, Add>>) {
    this.#ways = ways;
  }

  /** Throws unless the system counts, and answers a repeated id with its first reply. */
  async check(way: Name): Promise<void> {
    const key = `check-${this.#calls++}`;
    const totals: number[] = [];
    for (const id of ['a', 'a', 'b']) totals.push(await this.#add(way, key, id));
    if (totals.join() !== '1,1,2') throw new Error(`${way}: the totals are ${totals}, not 1,1,2`);
  }

  /** Each call has a random key and a new id. Returns the calls per second. */
  call(way: Name, { callers, keys, seconds }: CallLoad): Promise<number> {
    return closedLoop(callers, seconds, () => this.#add(way, `g${randomBelow(keys)}`, `id-${this.#calls++}`));
  }

  async #add(way: Name, key: string, id: string): Promise<number> {
    const total = await this.#ways[way]?.(key, id);
    if (total === undefined || !(total >= 1)) throw new Error(`${way}: the total of ${key} is ${total}`);
    return total;
  }
}
