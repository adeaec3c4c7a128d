import { deviation, zipf } from '../../../broker/test/zipf.ts';
import { TimedCluster } from './timed-cluster.ts';

const TOPIC = 'orders';
const PARTITIONS = 8;
const GROUPS = 100_000;
/** With fewer messages, chance alone would bring partitions far from the mean. */
const MESSAGES_PER_WINDOW = 40_000;
const MESSAGES_PER_CALL = 1_000;
const WARM_UP_MILLISECONDS = 150_000;
const MEASURED_MILLISECONDS = 100_000;

/** For windows of 40,000 messages: how far a partition is from the mean, as a part of the mean. */
export interface Deviations {
  readonly first: number;
  /** The windows of the 100 s that follow a warm-up of 150 s. */
  readonly later: readonly number[];
}

/** Sends skewed traffic through the SDK to three whole nodes that balance it. */
export function simulateBalance(messagesPerSecond: number): Promise<Deviations> {
  const cluster = new TimedCluster(1);
  const draw = zipf(GROUPS);
  const value = Buffer.alloc(1);
  const sendWindow = async (): Promise<number> => {
    const loads = new Array<number>(PARTITIONS).fill(0);
    for (let sent = 0; sent < MESSAGES_PER_WINDOW; sent += MESSAGES_PER_CALL) {
      const due = cluster.sleep((1_000 * MESSAGES_PER_CALL) / messagesPerSecond);
      const messages = Array.from({ length: MESSAGES_PER_CALL }, () => ({
        group: `customer-${draw()}`,
        value,
      }));
      for (const { partition } of await cluster.producer.send(TOPIC, messages)) {
        loads[partition] = (loads[partition] ?? 0) + 1;
      }
      await due;
    }
    return deviation(loads);
  };
  return cluster.run(async () => {
    await cluster.admin.topics.create({ name: TOPIC, partitions: PARTITIONS, replicas: 3, autoBalance: 1 });
    const warm = cluster.now + WARM_UP_MILLISECONDS;
    const first = await sendWindow();
    while (cluster.now < warm) await sendWindow();
    const windows = (messagesPerSecond * MEASURED_MILLISECONDS) / 1_000 / MESSAGES_PER_WINDOW;
    const later: number[] = [];
    while (later.length < windows) later.push(await sendWindow());
    return { first, later };
  });
}
