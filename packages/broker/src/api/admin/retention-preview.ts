/** Asks the partitions of a topic what retention would remove after a change. */
import {
  type PreviewRetentionRequest,
  type PreviewRetentionResponse,
  RefusalError,
} from '@seriatim/protocol';
import type { RetentionChange, RetentionPreview } from '../../contracts/partition.ts';
import {
  askLeader,
  type LeaderCall,
  replicaOf,
  type ShardRequest,
} from '../../partition-calls/leader-call.ts';
import { CALL_KINDS } from '../../peer/call.ts';
import { json } from '../../peer/codec.ts';
import { before } from '../../runtime/deadline.ts';
import type { ApiContext } from '../context.ts';
import { requireTopic } from '../look-up.ts';
import { requireSubscription } from './subscription-requests.ts';

/** {@link Partition.previewRetention}. */
export const RETENTION_PREVIEW: LeaderCall<RetentionChange & ShardRequest, RetentionPreview> = {
  kind: CALL_KINDS.retentionPreview,
  request: json('a change of retention'),
  answer: json('a preview of retention'),
  handle: (ports, change) => replicaOf(ports, change.shard).previewRetention(change),
};

/** The call PreviewRetention. It fails if one partition does not answer. */
export async function previewRetention(
  context: ApiContext,
  { topic: name, subscription: released, ...change }: PreviewRetentionRequest,
  deadline: number,
): Promise<PreviewRetentionResponse> {
  const { state } = context;
  const topic = requireTopic(state, name);
  const subscription = released === '' ? 0 : requireSubscription(state, name, released).subscription.id;
  const asked = topic.partitions.map(({ shard }) =>
    askLeader(context, RETENTION_PREVIEW, { ...change, subscription, shard }, deadline),
  );
  const previews = await before(context.clock, deadline, Promise.all(asked), tooSlow);
  const parts = previews.flatMap(({ unsettled }) => unsettled);
  const unsettled = state.subscriptions(topic.id).map(({ id, name: subscription }) => ({
    subscription,
    messages: sum(parts.filter((part) => part.subscription === id)),
  }));
  const full = new Set(previews.flatMap(({ fullBacklogs = [] }) => fullBacklogs));
  return {
    messages: sum(previews),
    unsettled: unsettled.filter(({ messages }) => messages > 0),
    fullBacklogs: state.subscriptions(topic.id).flatMap((one) => (full.has(one.id) ? one.name : [])),
  };
}

const sum = (parts: readonly { readonly messages: number }[]): number =>
  parts.reduce((total, { messages }) => total + messages, 0);

const tooSlow = (): RefusalError =>
  new RefusalError('DEADLINE', 'the partitions have not counted their messages before the deadline');
