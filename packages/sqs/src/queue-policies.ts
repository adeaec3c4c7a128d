/** The attributes of a queue that are JSON. */
import { SUBSCRIPTION_SETTINGS } from '@seriatim/protocol';

const SOURCE_QUEUES_MAX = 10;
/** Only the name counts, because all regions and accounts have the same queues. */
const QUEUE_ARN = /^arn:[\w-]+:sqs:[\w-]*:\d*:([\w.-]{1,80})$/;

/** A `RedrivePolicy`. */
export interface Redrive {
  /** The dead-letter queue. Undefined if the policy has no ARN of a queue. */
  readonly target: string | undefined;
  readonly maxReceiveCount: number;
  /** The policy as SQS returns it. */
  readonly text: string;
}

/** Undefined if the policy is empty, or has no valid count. */
export function redriveOf(policy = ''): Redrive | undefined {
  const { deadLetterTargetArn, maxReceiveCount: count } = jsonObject(policy) ?? {};
  const maxReceiveCount = numberOf(count);
  const { min, max } = SUBSCRIPTION_SETTINGS.maxDeliveries;
  if (!Number.isInteger(maxReceiveCount) || maxReceiveCount < min || maxReceiveCount > max) return undefined;
  const text = JSON.stringify({ deadLetterTargetArn, maxReceiveCount });
  return { target: nameIn(deadLetterTargetArn), maxReceiveCount, text };
}

/** False if the count of a `RedrivePolicy` only converts to a number, as `true` does. */
export function hasPlainCount(policy: string): boolean {
  return ['string', 'number'].includes(typeof jsonObject(policy)?.['maxReceiveCount']);
}

/** The queues that a `RedriveAllowPolicy` allows as sources; undefined if it is not valid. */
export function allowedSources(policy: string): 'all' | string[] | undefined {
  const { redrivePermission: permission, sourceQueueArns: arns } = jsonObject(policy) ?? {};
  if (policy === '' || permission === 'allowAll') return 'all';
  if (permission === 'denyAll') return [];
  if (permission !== 'byQueue' || !Array.isArray(arns) || arns.length > SOURCE_QUEUES_MAX) return undefined;
  const names = arns.map(nameIn);
  return names.every((name) => name !== undefined) ? names : undefined;
}

/** Undefined if the text is not a JSON object. */
function jsonObject(text: string): Readonly<Record<string, unknown>> | undefined {
  try {
    return text.trimStart().startsWith('{') ? JSON.parse(text) : undefined;
  } catch {
    return undefined;
  }
}

/** NaN for an object that can't be converted. */
function numberOf(value: unknown): number {
  try {
    return Number(value);
  } catch {
    return Number.NaN;
  }
}

function nameIn(arn: unknown): string | undefined {
  return typeof arn === 'string' ? QUEUE_ARN.exec(arn)?.[1] : undefined;
}
