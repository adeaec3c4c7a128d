import type { SubscriptionChanges } from '@seriatim/client';
import { SUBSCRIPTION_SETTINGS } from '@seriatim/protocol';
import type { Fields } from './fields.ts';
import { allowedSources, hasPlainCount, redriveOf } from './queue-policies.ts';
import { SqsError } from './sqs-error.ts';

/** The longest visibility timeout of SQS: 12 hours. */
export const VISIBILITY_SECONDS_MAX = 43_200;
/** The longest poll of SQS. */
export const WAIT_SECONDS_MAX = 20;
/** The size limit of SQS, for a message and for a batch. */
export const MESSAGE_BYTES_MAX = 1_048_576;
/** The highest `maxDeliveries` that a subscription can have. */
export const DELIVERIES_MAX: number = SUBSCRIPTION_SETTINGS.maxDeliveries.max;
/** The endpoint enforces none of these protections, so it takes only these values. */
export const UNPROTECTED = { Policy: '', KmsMasterKeyId: '', SqsManagedSseEnabled: 'false' } as const;
const TEXT_LENGTH_MAX = 8_192;

/** The name of an attribute that a client can set. */
export type AttributeName =
  | 'FifoQueue'
  | 'ContentBasedDeduplication'
  | 'DeduplicationScope'
  | 'FifoThroughputLimit'
  | 'VisibilityTimeout'
  | 'ReceiveMessageWaitTimeSeconds'
  | 'MessageRetentionPeriod'
  | 'MaximumMessageSize'
  | 'RedrivePolicy'
  | 'DelaySeconds'
  | 'RedriveAllowPolicy'
  | 'KmsDataKeyReusePeriodSeconds'
  | keyof typeof UNPROTECTED;

/** The attributes of a queue, as texts. An empty one is not set. */
export type QueueAttributes = Readonly<Record<AttributeName, string>>;

interface Rule {
  readonly initial: string;
  /** For errors. */
  readonly expected: string;
  readonly allows: (text: string) => boolean;
}

const oneOf = (initial: string, ...others: readonly string[]): Rule => ({
  initial,
  expected: [initial, ...others].join(' or '),
  allows: (text) => text === initial || others.includes(text),
});

const only = (initial: string, expected: string): Rule => ({ ...oneOf(initial), expected });
const NO_ENCRYPTION = "because it encrypts nothing; encrypt the nodes' disks";

const range = (initial: number, min: number, max: number): Rule => ({
  initial: String(initial),
  expected: `a whole number from ${min} to ${max}`,
  allows: (text) => /^\d+$/.test(text) && Number(text) >= min && Number(text) <= max,
});

const optional = (expected: string, parse: (text: string) => unknown): Rule => ({
  initial: '',
  expected: `empty, or ${expected} (at most ${TEXT_LENGTH_MAX} characters)`,
  allows: (text) => text === '' || (text.length <= TEXT_LENGTH_MAX && parse(text) !== undefined),
});

const RULES: Readonly<Record<AttributeName, Rule>> = {
  FifoQueue: oneOf('true'),
  ContentBasedDeduplication: oneOf('false', 'true'),
  DeduplicationScope: oneOf('queue', 'messageGroup'),
  FifoThroughputLimit: oneOf('perQueue', 'perMessageGroupId'),
  VisibilityTimeout: range(30, 0, VISIBILITY_SECONDS_MAX),
  ReceiveMessageWaitTimeSeconds: range(0, 0, WAIT_SECONDS_MAX),
  MessageRetentionPeriod: range(345_600, 60, 1_209_600),
  MaximumMessageSize: range(MESSAGE_BYTES_MAX, 1_024, MESSAGE_BYTES_MAX),
  RedrivePolicy: optional(`JSON with a maxReceiveCount from 1 to ${DELIVERIES_MAX}`, redriveOf),
  RedriveAllowPolicy: optional('JSON with a redrivePermission and up to 10 sourceQueueArns', allowedSources),
  DelaySeconds: range(0, 0, 900),
  Policy: only(UNPROTECTED.Policy, 'empty, because it enforces no policy; use access keys'),
  SqsManagedSseEnabled: only(UNPROTECTED.SqsManagedSseEnabled, `false, ${NO_ENCRYPTION}`),
  KmsMasterKeyId: only(UNPROTECTED.KmsMasterKeyId, `empty, ${NO_ENCRYPTION}`),
  KmsDataKeyReusePeriodSeconds: { ...range(300, 60, 86_400), initial: '' },
};

/** The attributes of a queue that was created without any. */
export const DEFAULT_ATTRIBUTES = Object.fromEntries(
  Object.entries(RULES).map(([name, { initial }]) => [name, initial]),
) as QueueAttributes;

/** Checks the attributes that a request sets. Throws an {@link SqsError}. */
export function attributeChanges(fields: Fields, strict = false): Partial<QueueAttributes> {
  const changes: Partial<Record<AttributeName, string>> = {};
  for (const name of fields.names as AttributeName[]) {
    if (!Object.hasOwn(RULES, name)) {
      const known = Object.keys(RULES).join(', ');
      throw new SqsError('InvalidAttributeName', `this endpoint can't set ${name}; it can set ${known}`);
    }
    const given = fields.optionalText(name) ?? '';
    // Python programs often send `str(True)`.
    const text = /^(?:true|false)$/i.test(given) ? given.toLowerCase() : given;
    const hasOddCount = name === 'RedrivePolicy' && text !== '' && !hasPlainCount(text);
    if (!RULES[name].allows(text) || (strict && hasOddCount)) {
      throw new SqsError(
        'InvalidAttributeValue',
        `at this endpoint, ${name} must be ${RULES[name].expected}`,
      );
    }
    changes[name] = name === 'RedrivePolicy' ? (redriveOf(text)?.text ?? '') : text;
  }
  return changes;
}

/** The settings of the subscription that follow from some attributes. */
export function subscriptionChanges(attributes: Partial<QueueAttributes>): SubscriptionChanges {
  const { VisibilityTimeout: seconds, RedrivePolicy: policy, MessageRetentionPeriod: period } = attributes;
  const { min, max } = SUBSCRIPTION_SETTINGS.leaseMs;
  return {
    lease: seconds === undefined ? undefined : Math.min(max, Math.max(min, Number(seconds) * 1000)),
    maxDeliveries: policy === undefined ? undefined : (redriveOf(policy)?.maxReceiveCount ?? DELIVERIES_MAX),
    retainUnread: period === undefined ? undefined : false,
  };
}
