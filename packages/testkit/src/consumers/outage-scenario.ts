/** Half of all customers are down for twice the retention. No operator helps. */
import type { Cluster } from '@seriatim/client';
import { Random } from '../simulation/random.ts';

const TOPIC = 'hooks';
const PARTITIONS = 2;
/** Each customer gets one message in each round. The outage lasts for all of them. */
const ROUNDS = 8;
const LOOKS_MAX = 40;

/** Where the scenario runs: on the test broker, or on simulated nodes. */
export interface OutageWorld {
  readonly cluster: Cluster;
  readonly customers: number;
  /** The retention. The outage lasts two days, and the retries three. */
  readonly dayMilliseconds: number;
  pass(milliseconds: number): Promise<void>;
  /** Called in each round, and while the groups catch up. It may kill a node. */
  disturb?(random: Random): Promise<void>;
}

/** Throws unless all messages arrive in order, and retention removes them afterwards. */
export async function checkOutage(world: OutageWorld, seed: number): Promise<void> {
  const { cluster, customers, dayMilliseconds: day } = world;
  const { routes, subscriptions, topics } = cluster.admin;
  const random = new Random(`outage ${seed}`);
  const round = (2 * day) / ROUNDS;
  await topics.create({ name: TOPIC, partitions: PARTITIONS, retention: `${day}ms`, compress: 1 });
  await subscriptions.create({
    topic: TOPIC,
    name: 'post',
    retryFor: 3 * day,
    backoff: round / 2,
    backoffMax: round,
  });
  const groups = Array.from({ length: customers }, (_, at) => `customer-${at}`);
  const down = new Set(groups.filter((_, at) => at % 4 < 2));
  const arrived = new Map<string, number>();
  const faults: string[] = [];
  const consumer = cluster.consumer({ topic: TOPIC, subscription: 'post' });
  for (const event of ['connected', 'disconnected', 'failed', 'leaseLost', 'refused'] as const)
    consumer.events.on(event, () => {});
  void consumer.run(({ group, value }) => {
    if (down.has(group)) throw new Error('HTTP 503');
    const [number, last] = [Number(`${value}`), arrived.get(group) ?? 0];
    if (number > last + 1) faults.push(`order: ${group} got ${number} after ${last}`);
    // A kill can repeat a message.
    arrived.set(group, Math.max(last, number));
  });
  const producer = cluster.producer();
  const disturbedRound = () => Promise.all([world.pass(round), world.disturb?.(random)]);
  const stored = async (): Promise<number> => {
    const preview = await topics.previewRetention({ topic: TOPIC, retention: '1ms', retentionBytes: 0 });
    return preview.messages;
  };
  try {
    for (let number = 1; number <= ROUNDS; number++) {
      await producer.send(
        TOPIC,
        groups.map((group) => ({ group, value: `${number}` })),
      );
      await routes.move(TOPIC, [random.pick([...down])], random.below(PARTITIONS));
      await disturbedRound();
    }
    down.clear();
    for (let looks = 0; groups.some((group) => arrived.get(group) !== ROUNDS); looks++) {
      if (looks === LOOKS_MAX) throw new Error('timeout: messages are missing');
      await disturbedRound();
    }
    if (faults.length > 0) throw new Error(faults.join('\n'));
    for (let looks = 0; (await stored()) > 0; looks++) {
      if (looks === LOOKS_MAX) throw new Error('timeout: retention keeps handled messages');
      await world.pass(round);
    }
  } finally {
    consumer.abort();
    await producer.close();
  }
}
