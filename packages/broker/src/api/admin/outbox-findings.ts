/** Says in words which committed emits can't be sent. Runbook 20 has the remedies. */
import type { Finding, SubscriptionSummary } from '@seriatim/protocol';
import { about, count } from '@seriatim/protocol/words';
import type { TopicView } from '../../contracts/cluster.ts';
import type { OutboxFigures, StuckSend } from '../../contracts/steps.ts';
import type { SubscriptionId } from '../../contracts/subscription.ts';
import type { MetaState } from '../../meta/state.ts';
import { finding } from './findings.ts';

const RUNBOOK = 20;
const REMOVE_CAUSE = 'Remove the cause. The broker keeps trying.';

/** The report of each partition that has a leader, by its shard. */
type Led = ReadonlyMap<number, { readonly outboxes?: readonly OutboxFigures[] }>;

export function* outboxFindings(
  { topic, name }: Pick<SubscriptionSummary, 'topic' | 'name'>,
  send: StuckSend | undefined,
  state: MetaState,
): Generator<Finding> {
  if (send === undefined) return;
  yield finding(
    RUNBOOK,
    `Subscription ${name} of ${topic} ${attemptText(send, state)}.`,
    `Its outbox keeps the message, and the group that sent it waits. ${REMOVE_CAUSE}`,
  );
}

/** Stuck sends of a topic's deleted subscriptions. */
export function* leftOutboxFindings(topic: TopicView, led: Led, state: MetaState): Generator<Finding> {
  const left = outboxesOf(topic, led).filter(({ subscription }) =>
    state.wasDeleted(subscription as SubscriptionId),
  );
  const send = left.find(({ stuckSend }) => stuckSend !== undefined)?.stuckSend;
  if (send === undefined) return;
  const problem = `The outbox of a deleted subscription of ${topic.name} ${attemptText(send, state)}.`;
  yield finding(RUNBOOK, problem, REMOVE_CAUSE);
}

/** Deleted topics that still have emits to send, or can't say that they have none. */
export function* sendingTopicFindings(led: Led, state: MetaState): Generator<Finding> {
  for (const operation of state.operations()) {
    if (operation.kind !== 'sendEmits' || operation.state !== 'running') continue;
    const { name, topic: id } = operation;
    const topic = state.placedTopics().find((one) => one.id === id);
    if (topic === undefined) continue;
    const outboxes = outboxesOf(topic, led);
    const unsent = outboxes.reduce((sum, one) => sum + one.unsent, 0);
    const silent = topic.partitions.filter(({ shard }) => !led.has(shard)).length;
    if (unsent + silent === 0) continue;
    const send = outboxes.find(({ stuckSend }) => stuckSend !== undefined)?.stuckSend;
    const problem = [
      unsent > 0
        ? `The deleted topic ${name} still has ${count(unsent, 'unsent emit')} in its outboxes.`
        : `The deleted topic ${name} may still have unsent emits in its outboxes.`,
      ...(send === undefined ? [] : [`It ${attemptText(send, state)}.`]),
      ...(silent === 0 ? [] : [`No leader answers for ${count(silent, 'partition')} of it.`]),
    ];
    const advice = `Its files stay until they are sent. To give them up: npx seriatim topic discard-emits ${name}`;
    yield { ...finding(RUNBOOK, problem.join(' '), advice), topic: name };
  }
}

const outboxesOf = ({ partitions }: TopicView, led: Led): OutboxFigures[] =>
  partitions.flatMap(({ shard }) => led.get(shard)?.outboxes ?? []);

function attemptText({ topic, group, code, milliseconds }: StuckSend, state: MetaState): string {
  const name = state.topicById(topic)?.name ?? 'a deleted topic';
  const target = group && ` to group ${JSON.stringify(group)} of ${name}`;
  return `has tried for ${about(milliseconds)} to send a message${target}${code && ` (${code})`}`;
}
