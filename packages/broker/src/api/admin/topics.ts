/** CreateTopic and AlterTopic. */
import {
  type AlterTopicRequest,
  type AlterTopicResponse,
  alterHint,
  type CreateTopicRequest,
  type CreateTopicResponse,
  TOPIC_SETTINGS,
  topicSettingNamed,
} from '@seriatim/protocol';
import type { ApiContext } from '../context.ts';
import { topicInfo } from './describe.ts';

/** If the topic exists with other settings, the hint says how to change them. */
export async function createTopic(
  { admin }: ApiContext,
  request: CreateTopicRequest,
  deadline: number,
): Promise<CreateTopicResponse> {
  const topic = topicInfo(await admin.createTopic(request, deadline));
  // The topic may have got more partitions since it was created.
  const wanted = { ...request, partitions: Math.max(request.partitions, topic.partitions) };
  const settings = { partitions: { option: '--partitions <n>', help: '' }, ...TOPIC_SETTINGS };
  return { topic, hint: alterHint(`topic ${topic.name}`, settings, wanted, topic) };
}

/** Changes only the settings that the request names. */
export async function alterTopic(
  { admin }: ApiContext,
  { name, settings, partitions }: AlterTopicRequest,
  deadline: number,
): Promise<AlterTopicResponse> {
  const changes = Object.fromEntries(settings.map((one) => [topicSettingNamed(one.name), one.value]));
  return { topic: topicInfo(await admin.alterTopic(name, { ...changes, partitions }, deadline)) };
}
