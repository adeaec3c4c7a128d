import type { Overview, SubscriptionInfo } from '@seriatim/protocol';
import { count, removedText, span } from '@seriatim/protocol/words';
import { call } from './api.ts';
import { mayWatch } from './live.ts';
import { clockTime, number } from './parts.tsx';
import { SettingsCard } from './settings-card.tsx';
import { useAnswer } from './use-answer.ts';

/** The API accepts later times than a Date can hold. */
const DATE_MAX = 8.64e15;

const yesOrNo = (isOn: boolean): string => (isOn ? 'yes' : 'no');

export function SubscriptionSettings({ overview, info }: { overview: Overview; info: SubscriptionInfo }) {
  const { deadLetterTopic, maxDeliveries, retryForMs = 0 } = info;
  // By the number of a SubscriptionStart.
  const starts = [
    'the earliest',
    'the latest',
    `offset ${number(info.startOffset)}`,
    clockTime(Math.min(info.startTimeMs, DATE_MAX)),
  ];
  const facts = {
    ...(retryForMs === 0
      ? { 'Gives up after': count(maxDeliveries, 'attempt') }
      : { 'Retries for': retryForMs === Number.MAX_SAFE_INTEGER ? 'ever' : span(retryForMs) }),
    'When it gives up': deadLetterTopic === '' ? 'parks the group' : `dead letter to ${deadLetterTopic}`,
    'First back-off': span(info.backoffMs),
    'Longest back-off': span(info.backoffMaxMs),
    'Lease time': span(info.leaseMs),
    'Unsettled messages expire': expiryText(info),
    'Started at': starts[info.start],
    Steps: yesOrNo(info.steps),
    ...(info.steps && {
      'Emits to': info.emitsTo.join(', ') || 'no topic',
      'Timers in order': yesOrNo(info.timersInOrder),
    }),
  };
  return (
    <>
      <SettingsCard overview={overview} of="subscription" facts={facts} />
      {mayWatch(info.topic) && <RemovedBeforeStart info={info} />}
    </>
  );
}

function expiryText({ expireAfterMs, retainUnread }: SubscriptionInfo): string {
  if (retainUnread) return 'never';
  return expireAfterMs ? `after ${span(expireAfterMs)}` : "with the topic's retention";
}

function RemovedBeforeStart({ info: { generation, name, topic } }: { info: SubscriptionInfo }) {
  const { value } = useAnswer(
    (signal) => call('DescribeSubscription', { topic, name, topGroups: 0, quick: true }, signal),
    [topic, name, generation],
  );
  const removed = value?.partitions.reduce((sum, one) => sum + (one.removedBeforeStart ?? 0), 0) ?? 0;
  return removed > 0 ? <p class="notice">{removedText(removed)}</p> : null;
}
