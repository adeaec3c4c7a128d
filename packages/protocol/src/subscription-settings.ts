/**
 * The settings of a subscription that can be changed, by the names of their fields in the API.
 * `default` is the value that 0 stands for; `min` and `max` are the allowed ones. To add a setting,
 * add its field to the proto file, a line here, and the code that uses it.
 */
export const SUBSCRIPTION_SETTINGS = {
  maxDeliveries: {
    default: 5,
    min: 1,
    max: 1_000,
    option: '--max-deliveries <n>',
    help: 'how often a message can fail before --poison applies; turns --retry-for off, unless you give both',
  },
  poisonPolicy: {
    words: ['park', 'skip'],
    option: '--poison <policy>',
    help: 'after the last failure: park the group (the default), or skip the message',
  },
  deadLetterTopic: {
    option: '--dead-letter-topic <topic>',
    help: 'the topic that gets the messages that --poison skip leaves out',
  },
  leaseMs: {
    default: 30_000,
    min: 1_000,
    max: 3_600_000,
    option: '--lease <time>',
    help: 'how long a consumer that hangs keeps a group (default: 30s)',
  },
  retainUnread: {
    option: '--retain-unread',
    help: 'let retention wait until messages are settled, as in a new subscription',
  },
  expireAfterMs: {
    min: 1_000,
    max: 9_007_199_254_740_991,
    option: '--expire-after <time>',
    help: 'let retention remove unsettled messages that are older than this; 0 means never, as in a new subscription',
  },
  backoffMs: {
    default: 1_000,
    min: 1,
    max: 86_400_000,
    option: '--backoff <time>',
    help: 'first pause after a failure; doubles each time (default: 1s)',
  },
  backoffMaxMs: {
    default: 30_000,
    max: 86_400_000,
    option: '--backoff-max <time>',
    help: 'longest pause after a failure (default: 30s)',
  },
  retryForMs: {
    option: '--retry-for <time>',
    help: 'retry a failed message for this long, or forever, in place of --max-deliveries (default: 1h; 0: off)',
  },
  emitsTo: {
    option: '--emits-to <topics>',
    help: 'with steps: the topics that handlers can emit to, separated by commas',
  },
  timersInOrder: {
    option: '--timers-in-order',
    help: 'with steps: a handler gets its timer before the messages that were stored after it was due, as in a new subscription',
  },
} as const;

/** How long an entity or a new subscription retries a message, unless it names a limit. */
export const DEFAULT_RETRY_FOR_MILLISECONDS = 3_600_000;

/**
 * What happens after a message's last failure. `park`: its group waits for an operator. `skip`: the
 * message goes to the dead-letter topic.
 */
export type PoisonPolicy = (typeof SUBSCRIPTION_SETTINGS.poisonPolicy.words)[number];
/** The policies in the order of their numbers in the API. */
export const POISON_POLICIES: readonly PoisonPolicy[] = SUBSCRIPTION_SETTINGS.poisonPolicy.words;

export type SubscriptionSetting = keyof typeof SUBSCRIPTION_SETTINGS;
