import { SeriatimError } from '@seriatim/client';
import { argumentChecks as checks } from '@seriatim/client/internal';
import { type ErrorCode, isErrorCode, METHODS, type SmallCalls } from '@seriatim/protocol';

/**
 * A call that can get a fault. `OrderedProduce` carries the messages of `send`. `DescribeCluster`
 * is left out, because clients make that call by themselves, at any time.
 */
export type CallName = Exclude<keyof SmallCalls, 'DescribeCluster'> | 'OrderedProduce' | 'Produce';

/** Which calls a fault affects. */
export interface FaultOptions {
  /**
   * The producer may combine several sends into one such call.
   * @defaultValue `OrderedProduce`
   */
  readonly call?: CallName | undefined;
  /**
   * How many calls, retries included. Infinity: until you remove the fault.
   * @defaultValue 1
   */
  readonly times?: number | undefined;
}

/** What happens to a call. */
export type Fault = { readonly type: 'refuse'; readonly code: ErrorCode } | { readonly type: 'lose answer' };

const CODE = checks.accepting(
  'an error code of the broker, such as OVERLOADED',
  (value) => typeof value === 'string' && isErrorCode(value),
);
const FAULT_OPTIONS = checks.options<FaultOptions>({
  call: checks.optional(
    checks.accepting('a call that can get a fault, such as OrderedProduce or DeclareTopic', (value) =>
      Object.entries(METHODS).some(
        ([name, { responseStream }]) => name === value && !responseStream && name !== 'DescribeCluster',
      ),
    ),
  ),
  times: checks.optional(
    checks.accepting(
      'a whole number from 1 on, or Infinity',
      (value) => typeof value === 'number' && value >= 1 && Math.trunc(value) === value,
    ),
  ),
});

/** The faults that wait for their calls, in the order in which the test added them. */
export class Faults {
  readonly #waiting = new Set<{ readonly fault: Fault; readonly call: CallName; left: number }>();

  /** Returns a function that removes the fault. Throws INVALID_ARGUMENT. */
  add(fault: Fault, options: FaultOptions): () => void {
    if (fault.type === 'refuse') CODE(fault.code, 'code');
    const { call = 'OrderedProduce', times = 1 } = FAULT_OPTIONS(options, 'options');
    const entry = { fault, call, left: times };
    this.#waiting.add(entry);
    return () => void this.#waiting.delete(entry);
  }

  /** Takes the next fault for a call, if there is one. */
  take(call: string): Fault | undefined {
    const entry = [...this.#waiting].find((one) => one.call === call);
    if (entry !== undefined && --entry.left === 0) this.#waiting.delete(entry);
    return entry?.fault;
  }
}

/** The error for a wrong argument of the test broker. */
export const invalid = (message: string): SeriatimError => new SeriatimError('INVALID_ARGUMENT', message);
