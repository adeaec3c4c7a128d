import { accepting } from '../contracts/arguments.ts';
import { isError, reasonOf } from '../contracts/reason.ts';

/** All copies of this package share the symbol, but each has its own class. */
const BRAND = Symbol.for('seriatim.Refusal');

const refusalCode = accepting<string>(
  'a text of 1 to 64 characters',
  (value) => typeof value === 'string' && value.length >= 1 && value.length <= 64,
);

/**
 * An entity's handler throws this to refuse a request. The step then has no effects, and the call
 * throws an equal refusal. A send or a timer has no caller, so its refusal parks its key.
 *
 * @example
 * ```ts
 * import { Refusal } from 'seriatim';
 *
 * throw new Refusal('not enough money', { code: 'NO_MONEY' });
 * ```
 */
export class Refusal extends Error {
  /**
   * The handler's own code, which is `REFUSED` by default, or one of these:
   *
   * - `INVALID_INPUT`: the input does not fit its schema.
   * - `UNKNOWN_METHOD`: no worker has the method, or it is internal.
   * - `INVALID_RESULT`: the new state, the output, a send or a timer is invalid or too large.
   * - `FAILED`: the handler has thrown twice, or has timed out or crashed four times.
   */
  readonly code: string;

  /** The caller gets `code`, and the first 1,024 bytes of `message`. It does not get `cause`. */
  constructor(
    message: string,
    options: { readonly code?: string | undefined; readonly cause?: unknown } = {},
  ) {
    super(reasonOf(message ?? ''), options);
    this.name = 'Refusal';
    this.code = refusalCode(options.code ?? 'REFUSED', 'code');
    Object.defineProperty(this, BRAND, { value: true });
  }
}

export const isRefusal = (error: unknown): error is Refusal => isError(error) && BRAND in error;
