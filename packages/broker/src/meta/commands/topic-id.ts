import { createHash } from 'node:crypto';
import type { TopicId } from '../../contracts/cluster.ts';
import { hashesQueueIds } from '../earlier/replay.ts';
import type { MetaTables } from '../meta-tables.ts';

/** Only a topic with such a name can be a queue of the SQS endpoint. */
const QUEUE_SUFFIX = '.fifo';
/** The counter of topics stays below this, so a queue never gets the id of another topic. */
const QUEUE_ID_MIN = 2 ** 48;

/**
 * Gives a new topic an id that this cluster has never used. The id of a queue also differs between
 * clusters, because the SQS endpoints of all releases derive their message ids from it.
 */
export function takeTopicId(tables: MetaTables, name: string): TopicId {
  const number = tables.take('topic');
  if (!hashesQueueIds(tables) || !name.endsWith(QUEUE_SUFFIX)) return number as TopicId;
  const ofCluster = createHash('sha256').update(tables.clusterId).digest().readUIntBE(0, 6);
  return (QUEUE_ID_MIN + ofCluster + number) as TopicId;
}
