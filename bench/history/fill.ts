import type { ProcessCluster } from '../../test/support/process-cluster.ts';
import { bulkSend } from '../support/bulk-send.ts';
import { randomValues } from '../support/values.ts';

export const TOPIC = 'chat';
const OTHER_GROUPS = 4_000;
const VALUE_BYTES = 8_192;
/** More than a segment, so that recent messages lie in a closed one. */
const AFTER_RECENT_BYTES = 70 * 2 ** 20;

/**
 * Stores about `bytes` in one partition. Between the messages of other groups, `old` has three at
 * the beginning, `new` has three recent ones, and `quiet` has both.
 */
export async function fill({ admin, cluster }: ProcessCluster, bytes: number): Promise<void> {
  await admin.topics.create({ name: TOPIC, partitions: 1, cleanupInterval: '1s' });
  const producer = cluster.producer({ timeout: 300_000 });
  const value = randomValues(VALUE_BYTES);
  const messageOf = (number: number) => ({ group: `other-${number % OTHER_GROUPS}`, value: value() });
  const sendOthers = (size: number): Promise<number> =>
    bulkSend(producer, { topic: TOPIC, from: 0, to: Math.ceil(size / VALUE_BYTES), messageOf });
  const converse = async (...groups: string[]): Promise<void> => {
    for (let round = 0; round < 3; round++) {
      const others = Array.from({ length: 4 }, (_, number) => messageOf(number));
      await producer.send(TOPIC, [...groups.map((group) => ({ group, value: 'hello' })), ...others]);
      await sendOthers(100 * VALUE_BYTES);
    }
  };
  const afterRecent = Math.min(AFTER_RECENT_BYTES, 0.9 * bytes);
  await converse('old', 'quiet');
  await sendOthers(bytes - afterRecent);
  await converse('new', 'quiet');
  await sendOthers(afterRecent);
  // A node keeps its last entries in memory. They must have the same size in each run.
  for (let number = 0; number < 64; number++) await sendOthers(4 * VALUE_BYTES);
  await producer.close();
}
