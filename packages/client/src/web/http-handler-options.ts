import {
  accepting,
  type Check,
  callback,
  type Duration,
  duration,
  fields,
  milliseconds,
  optional,
  wholeNumber,
} from '../contracts/arguments.ts';
import type { SeriatimError } from '../contracts/error.ts';

/** @inline */
type Permission = boolean | { readonly user: string } | null | undefined;

/** The options of {@link nodeHandler} and {@link fetchHandler}. */
export interface HttpHandlerOptions<Incoming, Method extends string = string> {
  /**
   * Decides whether a request may call this method on this key. It runs before the body is read.
   *
   * - `{ user }`, with a text that is not empty, allows it. Each user has their own idempotency
   *   keys, so nobody gets another's reply.
   * - `true` allows it, and the `Idempotency-Key` is the call's id as it is.
   * - Any other result gives the status 403, and an exception gives 500.
   */
  readonly authorize: (
    request: Incoming,
    call: { readonly key: string; readonly method: Method },
  ) => Permission | PromiseLike<Permission>;
  /**
   * The part of the path before `/KEY/METHOD`, such as `/api/wallets`. Express removes the path of
   * `app.use` itself.
   * @defaultValue none
   */
  readonly prefix?: string | undefined;
  /**
   * A larger body gets the status 413.
   * @defaultValue 65,536
   */
  readonly bodyBytesMax?: number | undefined;
  /**
   * How long a request waits for its reply.
   * @defaultValue 30 s
   */
  readonly timeout?: Duration | undefined;
  /**
   * Called with each error that is not the visitor's own. The visitor never gets its text.
   * @defaultValue a warning of the process, at most once a minute for each code
   */
  readonly onError?: ((error: SeriatimError) => unknown) | undefined;
}

export const HTTP_HANDLER_OPTIONS: Check<HttpHandlerOptions<unknown>> = fields<HttpHandlerOptions<unknown>>({
  authorize: accepting('a function that decides who may call', (value) => typeof value === 'function'),
  prefix: optional(
    accepting<string>(
      'a path such as /wallets',
      (value) => typeof value === 'string' && /^(\/[^?#]*)?$/.test(value),
    ),
  ),
  bodyBytesMax: optional(wholeNumber(1)),
  timeout: optional(duration(milliseconds(1))),
  onError: optional(callback()),
});
