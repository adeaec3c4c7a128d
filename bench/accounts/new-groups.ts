import { bulkSend } from '../support/bulk-send.ts';
import { percentile } from '../support/statistics.ts';
import { TOPIC } from './account-worker.ts';
import { type Accounts, TIMEOUT_MILLISECONDS, VALUE } from './accounts.ts';

const EMPTY_TOPIC = 'none-sleeping';
const ROUNDS = 7;
const ROUND_GROUPS_MAX = 100_000;

/**
 * Compares the rate of new groups beside the sleeping accounts with that in a new topic. Both
 * have the same settings and no consumer, and no group goes to sleep meanwhile.
 */
export async function compareRates(accounts: Accounts): Promise<void> {
  const { admin, cluster } = accounts.nodes;
  const sleeping = await accounts.rest();
  await accounts.stopWorker();
  await admin.topics.alter(TOPIC, { groupTtl: 0, cleanupInterval: 0 });
  // An earlier run with the same data has left it.
  if ((await admin.topics.list()).some(({ name }) => name === EMPTY_TOPIC))
    await admin.topics.delete(EMPTY_TOPIC);
  await accounts.createTopic(EMPTY_TOPIC);

  const size = Math.min(ROUND_GROUPS_MAX, Math.round(accounts.shape.count / 5));
  const prefix = `new-${Date.now().toString(36)}-`;
  const measure = async (topic: string, round: number): Promise<number> => {
    const producer = cluster.producer({ timeout: TIMEOUT_MILLISECONDS });
    const rate = await bulkSend(producer, {
      topic,
      from: round * size,
      to: (round + 1) * size,
      messageOf: (number) => ({ group: prefix + number, value: VALUE }),
      onReceipt: (number, { sequence }) => {
        if (sequence !== 1) accounts.report(`${prefix}${number} began with sequence ${sequence}`);
      },
    });
    await producer.close();
    return rate;
  };

  const ratios: number[] = [];
  for (let round = 0; round <= ROUNDS; round++) {
    const rates = new Map<string, number>();
    for (const topic of round % 2 === 0 ? [TOPIC, EMPTY_TOPIC] : [EMPTY_TOPIC, TOPIC])
      rates.set(topic, await measure(topic, round));
    const [beside = 0, alone = 0] = [rates.get(TOPIC), rates.get(EMPTY_TOPIC)];
    const name = round === 0 ? 'warm-up' : `round ${round}`;
    console.log(`  ${name}: ${beside} new groups a second with ${sleeping} sleeping, ${alone} with none`);
    if (round > 0) ratios.push(beside / alone);
  }
  const [least, median, most] = [0, 50, 100].map((at) => percentile(ratios, at).toFixed(2));
  const { partitions } = accounts.shape;
  console.log(`new groups, ${partitions} partitions: ${median} times as fast (rounds: ${least} to ${most})`);

  const [full, empty] = [await accounts.groupsOf(TOPIC), await accounts.groupsOf(EMPTY_TOPIC)];
  if (full.sleeping !== sleeping || empty.sleeping > 0) accounts.report('groups slept during the rounds');
  await admin.topics.delete(EMPTY_TOPIC);
}
