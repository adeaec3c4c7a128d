/** Turns what the SDK and the call `Call` give into a {@link CallOutcome}. */
import { CallError, type Receipt, SeriatimError } from '@seriatim/client';
import type { CallResponse } from '@seriatim/protocol';
import type { CallOutcome } from './call-history.ts';

export function outcomeOfReceipt(receipt: Receipt): CallOutcome {
  return { receipt: placeIn(receipt), duplicate: receipt.duplicate };
}

export function outcomeOfResponse({ receipt, duplicate, answer }: CallResponse): CallOutcome {
  if (!receipt || !answer) throw new Error('a CallResponse lacks its receipt or its answer');
  const stored = { receipt: placeIn(receipt), duplicate };
  if (answer.code !== '') return { ...stored, code: answer.code, stepOutcome: answer.stepOutcome };
  return { ...stored, reply: Buffer.from(answer.reply).toString() };
}

/** Throws an error again if it shows a bug of the broker, or of the caller. */
export function outcomeOfError(error: unknown): CallOutcome {
  if (!(error instanceof SeriatimError) || /^(?:INTERNAL|INVALID_)/.test(error.code)) throw error;
  if (error instanceof CallError) return { receipt: placeIn(error.receipt), code: error.code };
  return { code: error.code, isNotApplied: error.outcome === 'not-applied' };
}

type Place = NonNullable<CallOutcome['receipt']>;

function placeIn(receipt: Omit<Place, 'routeEpoch'> & { readonly routeEpoch?: number | undefined }): Place {
  const { partition, offset, sequence, routeEpoch = 0 } = receipt;
  return { partition, offset, sequence, routeEpoch };
}
