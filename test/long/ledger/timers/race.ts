/** Lets payments race their timeouts on real nodes, while nodes are killed and groups move. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type OrderedProducer, Reader } from '@seriatim/client';
import { until } from '../../../../scripts/lib/node-process.mjs';
import type { ProcessCluster } from '../../../support/process-cluster.ts';
import { randomBelow } from '../../../support/random.mjs';

const TOPIC = 'orders';
const PARTITIONS = 6;
const TIMEOUT_MILLISECONDS = 1_000;
/** A payment is sent this much before or after its timeout is due. */
const RACE_MILLISECONDS = 50;
const ORDERS_AT_ONCE = 1_500;
/** Besides the racing orders, one in this many is never paid. Its timeout must fire. */
const UNPAID_EVERY = 10;
const PATIENCE_MILLISECONDS = 120_000;

export interface RaceResult {
  /** How many orders have each list of messages, such as `created expired paid`. */
  readonly histories: Readonly<Record<string, number>>;
  readonly problems: readonly string[];
  /** Payments that were sent within 50 ms of their timeouts. */
  readonly raced: number;
  readonly kills: number;
  readonly moved: number;
}

/** Runs until `orders` payments have raced. A slow machine ends at twice that many orders. */
export async function race(nodes: ProcessCluster, orders: number): Promise<RaceResult> {
  const { admin } = nodes.cluster;
  await admin.topics.create({ name: TOPIC, partitions: PARTITIONS });
  const options = { timeout: PATIENCE_MILLISECONDS };
  const [shop, bank] = [nodes.cluster.producer(options), nodes.cluster.producer(options)];
  const dues: number[] = [];
  const waiting = new Set<string>();
  let [raced, kills, moved] = [0, 0, 0];
  let hasFailed = false;
  const order = async (): Promise<void> => {
    const number = dues.length;
    const group = `${number}`;
    const at = Date.now() + TIMEOUT_MILLISECONDS;
    dues.push(at);
    await shop.send(TOPIC, { group, value: 'created', timers: { unpaid: { at, value: 'expired' } } });
    waiting.add(group);
    await sleep(Math.max(0, at + randomBelow(2 * RACE_MILLISECONDS) - RACE_MILLISECONDS - Date.now()));
    waiting.delete(group);
    if (number % UNPAID_EVERY === 0) return;
    if (Math.abs(Date.now() - at) <= RACE_MILLISECONDS) raced++;
    await pay(bank, group);
  };
  const repeat = async (pauseMax: number, step: () => Promise<void>): Promise<void> => {
    do await sleep(randomBelow(pauseMax)).then(step);
    while (raced < orders && dues.length < 2 * orders && !hasFailed);
  };
  await Promise.all([
    ...Array.from({ length: ORDERS_AT_ONCE }, () => repeat(TIMEOUT_MILLISECONDS, order)),
    repeat(8_000, async () => {
      await nodes.kill(await nodes.leaderOf(TOPIC, randomBelow(PARTITIONS)));
      kills++;
      if (!hasFailed) await nodes.startAll();
    }),
    repeat(300, async () => {
      // The groups that have waited longest are due during their move.
      const groups = [...waiting].slice(0, 50);
      if (groups.length === 0) return;
      await until('a move', PATIENCE_MILLISECONDS, () =>
        nodes.admin.routes.move(TOPIC, groups, randomBelow(PARTITIONS)).then(() => true),
      );
      moved += groups.length;
    }),
  ]).catch((error: unknown) => {
    hasFailed = true;
    throw error;
  });
  await until('the end of the moves', PATIENCE_MILLISECONDS, async () =>
    (await nodes.admin.operations.list()).every(({ endedMs }) => endedMs > 0),
  );
  await until(
    'the last timeout',
    PATIENCE_MILLISECONDS,
    async () => (await admin.timers.list(TOPIC)).total === 0,
  );
  return { ...(await check(nodes, dues)), raced, kills, moved };
}

const pay = (bank: OrderedProducer, group: string): Promise<unknown> =>
  bank.send(TOPIC, { group, value: 'paid', timers: { unpaid: null } });

async function check(
  { cluster, unexpectedEnds }: ProcessCluster,
  dues: readonly number[],
): Promise<Pick<RaceResult, 'histories' | 'problems'>> {
  const problems = [...unexpectedEnds];
  const values = dues.map((): string[] => []);
  for await (const { group, sequence, timer, timestamp, value } of new Reader({ cluster }).read({
    topic: TOPIC,
    untilEnd: true,
  })) {
    const [seen = [], due = 0] = [values[Number(group)], dues[Number(group)]];
    if (seen[sequence - 1] !== undefined) problems.push(`order ${group} has sequence ${sequence} twice`);
    seen[sequence - 1] = `${value}`;
    if (`${value}` === 'expired' && (timer?.due !== due || timestamp < due))
      problems.push(`order ${group} was due at ${due}, and fired at ${timestamp} for ${timer?.due}`);
  }
  const histories: Record<string, number> = {};
  for (const [number, seen] of values.entries()) {
    const history = seen.join(' ');
    const allowed =
      number % UNPAID_EVERY === 0 ? ['created expired'] : ['created paid', 'created expired paid'];
    if (!allowed.includes(history)) problems.push(`order ${number} has: ${history}`);
    histories[history] = (histories[history] ?? 0) + 1;
  }
  return { histories, problems };
}
