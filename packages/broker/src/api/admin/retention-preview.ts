/** Asks the partitions of a topic what retention would remove after a change. */
import type { ShardId } from '@seriatim/multiraft';
import {
  type PreviewRetentionRequest,
  type PreviewRetentionResponse,
  RefusalError,
} from '@seriatim/protocol';
import { REQUEST_RETENTION_PREVIEW } from '../../contracts/cluster.ts';
import type { RetentionChange, RetentionPreview } from '../../contracts/partition.ts';
import { SAFEGUARDS_LEVEL } from '../../meta/model.ts';
import type { MetaState } from '../../meta/state.ts';
import { askLeader, type CallPorts, type Question } from '../../partition-calls/leader-call.ts';
import { before } from '../../runtime/deadline.ts';
import { parseJson, toJson } from '../../runtime/json.ts';
import { requireTopic } from '../look-up.ts';
import { requireSubscription } from './subscription-requests.ts';

/** The question to one partition's leader. */
export const RETENTION_PREVIEW: Question<RetentionChange & { readonly shard: ShardId }, RetentionPreview> = {
  kind: REQUEST_RETENTION_PREVIEW,
  answer: (partition, change) => partition.previewRetention(change),
  encode: (asked) => [toJson(asked)],
  decode: (body) => parseJson(body, 'a change of retention'),
  encodeAnswer: (answer) => [toJson(answer)],
  decodeAnswer: (body) => parseJson(body, 'a preview of retention'),
};

/** The call PreviewRetention. It fails if one partition does not answer. */
export async function previewRetention(
  ports: CallPorts & { readonly view: MetaState },
  { topic: name, subscription: released, ...change }: PreviewRetentionRequest,
  deadline: number,
): Promise<PreviewRetentionResponse> {
  const { view } = ports;
  const topic = requireTopic(view, name);
  const subscription = released === '' ? 0 : requireSubscription(view, view, name, released).subscription.id;
  if (view.featureLevel < SAFEGUARDS_LEVEL) {
    const message = `a preview of retention needs feature level ${SAFEGUARDS_LEVEL}; finish the upgrade`;
    throw new RefusalError('UNSUPPORTED', message);
  }
  const asked = topic.partitions.map(({ shard }) =>
    askLeader(ports, RETENTION_PREVIEW, { ...change, subscription, shard }, deadline),
  );
  const previews = await before(ports.clock, deadline, Promise.all(asked), tooSlow);
  const parts = previews.flatMap(({ unsettled }) => unsettled);
  const unsettled = view.subscriptions(topic.id).map(({ id, name: subscription }) => ({
    subscription,
    messages: sum(parts.filter((part) => part.subscription === id)),
  }));
  return { messages: sum(previews), unsettled: unsettled.filter(({ messages }) => messages > 0) };
}

const sum = (parts: readonly { readonly messages: number }[]): number =>
  parts.reduce((total, { messages }) => total + messages, 0);

const tooSlow = (): RefusalError =>
  new RefusalError('DEADLINE', 'the partitions have not counted their messages before the deadline');
