import { type ErrorDetails, SeriatimError, type SeriatimErrorCode } from '../contracts/error.ts';

/** Where the message of a call is stored. It is plain data, so another process can use it too. */
export interface CallReceipt {
  readonly group: string;
  readonly partition: number;
  readonly offset: number;
  readonly sequence: number;
  readonly routeEpoch: number;
}

/** What `reply` takes: a {@link CallReceipt}, or the receipt of a send together with its group. */
export type AwaitedReceipt = Omit<CallReceipt, 'routeEpoch'> & { readonly routeEpoch?: number | undefined };

/** Why a stored message has given no reply. */
export interface CallProblem {
  readonly code: SeriatimErrorCode;
  readonly message: string;
  readonly details?: ErrorDetails;
  readonly cause?: unknown;
  readonly reason?: string | undefined;
  readonly stepOutcome?: string | undefined;
}

/** The problem of a call whose step has marked its reply as a refusal. */
export const refusedWith = (reply: Uint8Array): CallProblem => ({
  code: 'REFUSED',
  message: 'its step has refused it',
  details: { reply },
  stepOutcome: 'committed',
});

/**
 * The message of a call is stored, but the caller has no result. Unless it was refused, don't send
 * it again under another id. Repeat the call with the same id, or pass `receipt` to `reply`.
 *
 * - REFUSED: the step has refused the call. `details.reply` has the bytes of its reply.
 * - DEADLINE, CLOSED: the message can still be handled, however late.
 * - CANCELLED: with `details.settled`, `subscriptions.cancel` has settled the message. Otherwise
 *   the caller's signal has ended the wait, and the message can still be handled.
 * - GROUP_BLOCKED: the group is parked or paused. The message can still be handled.
 * - NO_REPLY: the message is settled, and has no reply, or the reply has expired. Or the message's
 *   group was deleted, or has ended. `stepOutcome` says whether the request took effect.
 * - INVALID_MESSAGE: the message was handled, but its reply does not fit the caller's schema.
 *   `details.reply` has its bytes.
 */
export class CallError extends SeriatimError {
  readonly stored: true = true;
  readonly receipt: CallReceipt;
  /**
   * With NO_REPLY and CANCELLED, it says whether the message's step was committed. It is `committed`
   * with REFUSED and INVALID_MESSAGE, and `unknown` with all other codes.
   */
  readonly stepOutcome?: 'committed' | 'not-committed' | 'unknown';
  /**
   * With GROUP_BLOCKED and DEADLINE: why the group waits, such as the first line of a handler's
   * error. Only a caller with the right `consume` or `resolve` gets it.
   *
   * It can hold the data of another user's request. So it is not enumerable: `JSON.stringify` and
   * `console.log` leave it out.
   */
  declare readonly reason?: string | undefined;

  /** @hidden */
  constructor({ code, message, details, cause, reason, stepOutcome }: CallProblem, receipt: CallReceipt) {
    const text = `message ${receipt.sequence} of group "${receipt.group}" was stored: ${message}`;
    super(code, text, { outcome: 'unknown', details, cause });
    this.name = 'CallError';
    this.receipt = receipt;
    this.stepOutcome =
      stepOutcome === 'committed' || stepOutcome === 'not-committed' ? stepOutcome : 'unknown';
    if (reason) Object.defineProperty(this, 'reason', { value: reason, writable: true, configurable: true });
  }
}
