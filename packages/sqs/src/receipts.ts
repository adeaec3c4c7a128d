import type { LeaseToken } from '@seriatim/client';
import { invalid } from './fields.ts';
import { VISIBILITY_SECONDS_MAX } from './queue-attributes.ts';
import { SqsError } from './sqs-error.ts';

/** The last receive of a message that is not acknowledged. Times are milliseconds since 1970. */
export interface Receipt {
  readonly id: string;
  readonly sequence: number;
  /** The message's time stamp. It separates the messages of a group that ended and began again. */
  readonly sentAt: number;
  readonly count: number;
  readonly firstAt: number;
  readonly receivedAt: number;
  /** End of the visibility timeout. */
  until: number;
  /** `closed`: the timeout is over, and no failure is left to report. */
  state: 'open' | 'closed' | 'deleted';
  /** The endpoint that gave it, until it is certain that this endpoint lived to answer the poll. */
  pendingIssuer?: string | undefined;
  /** A late change has opened it again. Its failure must not count twice. */
  reopened?: true;
  /** The client has set the timeout to 0, and so expects the message with its next poll. */
  givenBack?: true | undefined;
}

/** What all endpoints know about one group. */
export interface GroupReceipts {
  /** Sorted by sequence. */
  receipts: Receipt[];
  /** The newest lease that has changed the receipts, and when it last did so. */
  fence?: { readonly token: LeaseToken; readonly at: number };
}

/** How long a fence counts. By then, the holder of an older lease knows that it has lost it. */
export const FENCE_MILLISECONDS = 60_000;
/** The part of a visibility timeout that storing a receive may take. */
const USED_TIMEOUT_MAX = 0.75;

/** True if too little is left of a visibility timeout to answer the poll with its messages. */
export const isLate = (start: number, seconds: number): boolean =>
  seconds > 0 && Date.now() - start > USED_TIMEOUT_MAX * seconds * 1000;

/** True while the visibility timeout hides the message. */
export const isInFlight = ({ state, until }: Receipt): boolean => state === 'open' && until > Date.now();

/** True if a newer lease than that of `token` has changed the receipts. */
export function isFenced({ fence }: GroupReceipts, token: LeaseToken): boolean {
  if (fence === undefined || Date.now() - fence.at > FENCE_MILLISECONDS) return false;
  const parts = ['generation', 'routeEpoch', 'epoch', 'counter'] as const;
  const part = parts.find((name) => token[name] !== fence.token[name]);
  return part !== undefined && token[part] < fence.token[part];
}

/** Deletes a message for a request that came at `askedAt`. Throws if that was too late. */
export function markDeleted(row: GroupReceipts, sequence: number, id: string, askedAt: number): void {
  const receipt = row.receipts.find((one) => one.sequence === sequence);
  if (receipt === undefined || receipt.state === 'deleted') return;
  if (receipt.id !== id || receipt.until <= askedAt) throw expiredHandle();
  receipt.state = 'deleted';
}

/** Lets the visibility timeout end so many seconds from now. Throws if it was over at `askedAt`. */
export function setVisibility(row: GroupReceipts, id: string, seconds: number, askedAt: number): void {
  const receipt = row.receipts.find((one) => one.id === id);
  if (receipt === undefined || receipt.state === 'deleted') throw expiredHandle();
  if (receipt.until <= askedAt)
    throw new SqsError('MessageNotInflight', 'the message is no longer in flight');
  const left = VISIBILITY_SECONDS_MAX - Math.floor((askedAt - receipt.receivedAt) / 1000);
  if (seconds > left)
    throw invalid('VisibilityTimeout', `at most ${left}, to end 12 hours after the receive`);
  if (receipt.state === 'closed') receipt.reopened = true;
  receipt.state = 'open';
  receipt.until = Date.now() + seconds * 1000;
  receipt.pendingIssuer = undefined;
  receipt.givenBack = seconds === 0 || undefined;
}

const expiredHandle = (): SqsError => new SqsError('InvalidParameterValue', 'the receipt handle has expired');
