/** The kinds of trouble that a subscription can have, how to cause each, and what must show it. */
import { type Cluster, type Consumer, Postpone } from '@seriatim/client';
import { pause } from '../../../../scripts/lib/node-process.mjs';

/** Each trouble has its own topic, with the subscription `s`. */
export interface Trouble {
  readonly topic: string;
  /** All alerts of the topic. In a quiet topic, most backlogs also fire SubscriptionBehind. */
  readonly alerts: readonly string[];
  readonly problems: readonly RegExp[];
  readonly topicSettings?: object;
  readonly settings?: { readonly steps?: true; readonly [name: string]: unknown };
  /** The groups that get a message, one letter for each message. */
  readonly groups: string;
  readonly hasParkedGroup?: true;
  /** Runs after the messages are sent. */
  readonly prepare?: (cluster: Cluster, topic: string) => Promise<unknown>;
  readonly work?: (consumer: Consumer) => Promise<void>;
}

const BEHIND = 'SubscriptionBehind';
const PARKED = /1 parked group .* cause is "no such customer"/;

const retrying: Trouble = {
  topic: 'retrying',
  alerts: ['GroupsRetrying', BEHIND],
  problems: [/3 retrying groups.* cause is ".*HTTP 503"/],
  settings: { maxDeliveries: 100 },
  groups: 'abc',
  work: (consumer) => consumer.run(() => Promise.reject(new Error('HTTP 503'))),
};
const hanging: Trouble = {
  topic: 'hanging',
  alerts: ['HandlersStuck', BEHIND],
  problems: [/stuck groups. Consumer worker has held/],
  groups: 'abcdef',
  work: (consumer) => consumer.run(() => new Promise(() => {}), { concurrency: 2, handlerWarning: 0 }),
};
const slow: Trouble = {
  topic: 'slow',
  alerts: [BEHIND],
  problems: [/waiting messages. The oldest has waited \d+ minutes/],
  groups: 'a'.repeat(900),
  work: (consumer) => consumer.run(() => pause(1_000)),
};
const unserved: Trouble = {
  topic: 'unserved',
  alerts: ['NoConsumer', BEHIND],
  problems: [/3 waiting messages and no consumer/],
  groups: 'abc',
};

const besideParked = (trouble: Trouble, alerts = trouble.alerts): Trouble => ({
  ...trouble,
  topic: `${trouble.topic}-and-parked`,
  alerts: ['GroupsParked', ...alerts],
  problems: [PARKED, ...trouble.problems],
  hasParkedGroup: true,
});

export const TROUBLES: readonly Trouble[] = [
  { topic: 'parked', alerts: ['GroupsParked'], problems: [PARKED], groups: '', hasParkedGroup: true },
  retrying,
  hanging,
  slow,
  unserved,
  {
    topic: 'paused',
    alerts: ['MessagesWait', BEHIND],
    problems: [/1 waiting message and is paused/],
    groups: 'a',
    prepare: ({ admin }, topic) => admin.subscriptions.pause(topic, 's'),
  },
  {
    topic: 'paused-group',
    alerts: ['MessagesWait', BEHIND],
    problems: [/a paused group whose message has waited/],
    groups: 'ab',
    prepare: ({ admin }, topic) => admin.subscriptions.pause(topic, 's', { group: 'a' }),
    work: (consumer) => consumer.run(() => {}),
  },
  {
    topic: 'postponed',
    alerts: ['MessagesWait', BEHIND],
    problems: [/a postponed group whose message has waited/],
    groups: 'a',
    work: (consumer) => consumer.run(() => Promise.reject(new Postpone('1h', 'rate limit'))),
  },
  {
    topic: 'lost',
    alerts: ['MessagesLost'],
    problems: [/has lost 3 messages to retention/],
    topicSettings: { retention: '2s' },
    settings: { expireAfter: '2s' },
    groups: 'abc',
  },
  {
    topic: 'beyond-retention',
    alerts: ['GroupsParked', 'RetentionWaits'],
    problems: [PARKED, /keeps 1 message beyond the retention.* group "p"/],
    topicSettings: { retention: '30s' },
    groups: '',
    hasParkedGroup: true,
  },
  {
    topic: 'abandoned',
    alerts: ['NoConsumer', 'RetentionWaits', BEHIND],
    problems: [/keeps 3 messages beyond the retention/],
    topicSettings: { retention: '30s' },
    groups: 'abc',
  },
  {
    topic: 'stuck-emit',
    alerts: ['EmitsStuck'],
    problems: [/to group "other" of full \(TOO_MANY_GROUPS\)/],
    settings: { steps: true, emitsTo: ['full'] },
    groups: 'a',
    work: (consumer) => consumer.run((_, step) => step.emit('full', { group: 'other', value: '' })),
  },
  {
    topic: 'held-timers',
    alerts: ['TimersOverdue'],
    problems: [/A timer of topic held-timers has been due/],
    topicSettings: { holdTimers: 1 },
    groups: '',
    prepare: (cluster, topic) =>
      cluster.producer().schedule(topic, { group: 'a', name: 'remind', after: '1s', value: '' }),
  },
  besideParked(retrying, ['GroupsRetrying']),
  besideParked(hanging),
  besideParked(slow),
  besideParked(unserved),
];
