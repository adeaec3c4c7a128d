/**
 * The topic that `backup import` fills.
 *
 * `create` can succeed if the topic exists. So an import creates it with a *mark*: a random
 * retention of about 9,000 years. The answer has this mark only if this import has created the
 * topic, also after a retry, and with nodes of any release. The mark stays until the import is
 * complete, so it also shows which topics are incomplete, and retention removes nothing meanwhile.
 */
import { randomInt } from 'node:crypto';
import { type ClusterAdmin, SeriatimError, type SeriatimErrorCode } from '@seriatim/client';
import { asOptions, DEFAULT_TOPIC_SETTINGS, type TopicInfo, type TopicSettings } from '@seriatim/protocol';
import type { Call } from '../options/clients.ts';
import { commandText } from '../output/text.ts';

const MARKS_START = 2 ** 48 + 1;
const MARKS_END = MARKS_START + 2 ** 40;

type Topics = Pick<ClusterAdmin['topics'], 'alter' | 'create' | 'get'>;
type Wanted = TopicSettings & Pick<TopicInfo, 'name' | 'partitions' | 'replicas'>;

/** Throws TOPIC_EXISTS. It only saves time: {@link createMarked} decides. */
export async function refuseExisting(topics: Topics, name: string, call: Call): Promise<void> {
  const described = await topics.get(name, call).catch((error: unknown) => {
    if (!hasCode(error, 'UNKNOWN_TOPIC')) throw error;
  });
  if (described?.topic) throw exists(described.topic);
}

/** Creates the topic, with fewer replicas if the cluster needs that. Throws TOPIC_EXISTS. */
export async function createMarked(topics: Topics, wanted: Wanted, call: Call): Promise<TopicInfo> {
  const mark = randomInt(MARKS_START, MARKS_END);
  // The groups that slept in the old topic are all awake at first.
  const groupsMax = Math.max(wanted.groupsMax, DEFAULT_TOPIC_SETTINGS.groupsMax);
  const create = (replicas: number): Promise<TopicInfo> =>
    topics
      .create({ ...asOptions(wanted), name: wanted.name, replicas, groupsMax, retention: `${mark}ms` }, call)
      .catch(async (error: unknown) => {
        if (hasCode(error, 'TOPIC_EXISTS')) await refuseExisting(topics, wanted.name, call);
        if (replicas === 1 || !hasCode(error, 'INVALID_REPLICA_COUNT')) throw error;
        return create(replicas - 1);
      });
  const topic = await create(wanted.replicas);
  if (topic.retentionMs !== mark) throw exists(topic);
  return topic;
}

/** Gives the topic its final settings. Resolves with the number of messages that it has got. */
export async function removeMark(
  topics: Topics,
  { id, name }: TopicInfo,
  { retentionMs, groupsMax }: TopicSettings,
  call: Call,
): Promise<number> {
  const { topic, partitions } = await topics.get(name, call);
  if (topic?.id !== id) throw new Error(`somebody has deleted topic "${name}", and created it again`);
  await topics.alter(name, asOptions({ retentionMs, groupsMax }), call);
  return partitions.reduce((sum, { highWatermark }) => sum + highWatermark, 0);
}

function exists({ name, retentionMs }: TopicInfo): SeriatimError {
  const advice =
    retentionMs >= MARKS_START && retentionMs < MARKS_END
      ? `, and its import is incomplete. Give another name with --as. Or delete the topic, unless that import still runs or other producers have sent to it: ${commandText('topic delete', [name])}`
      : '. An import needs a new name: give one with --as';
  return new SeriatimError('TOPIC_EXISTS', `topic "${name}" exists${advice}`);
}

const hasCode = (error: unknown, code: SeriatimErrorCode): boolean =>
  error instanceof SeriatimError && error.code === code;
