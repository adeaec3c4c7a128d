/**
 * `npm run bench -- limits [RATE]`: the latency of a producer beside a client that exceeds its
 * limit. The cases take turns in short rounds, so that a noisy machine affects all of them alike.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { OrderedProducer } from '@seriatim/client';
import { ProcessCluster } from '../../test/support/process-cluster.ts';
import { SteadyLoad } from '../../test/support/steady-load.ts';
import { TestSecurity } from '../../test/support/test-security.ts';
import { percentile } from '../support/statistics.ts';
import type { Order } from './hasty-client.ts';

const ROUNDS = 20;
const ROUND_MILLISECONDS = 3_000;
const LIMIT_PER_SECOND = 500;
/** With much more, two cores have no idle time, and any neighbour raises the latency. */
const OTHERS_PER_SECOND = Number(process.argv[2] ?? 200);

const cases = (
  [
    ['alone', 'raw', 0],
    ['beside a client at its limit', 'raw', 1],
    ['beside the SDK at 10 times', 'sdk', 10],
    ['beside a raw client at 10 times', 'raw', 10],
  ] as const
).map(([name, client, factor]) => ({
  name,
  order: { client, perSecond: factor * LIMIT_PER_SECOND, milliseconds: ROUND_MILLISECONDS } satisfies Order,
  latencies: [] as number[],
  results: new Map<string, number>(),
}));

const security = await TestSecurity.create();
const nodes = await ProcessCluster.start({ security });
try {
  for (const name of ['others', 'hasty']) await nodes.admin.topics.create({ name });
  const limits = { messagesPerSecond: LIMIT_PER_SECOND };
  const token = await nodes.cluster.admin.identities.create({
    name: 'hasty',
    allow: ['produce:hasty'],
    limits,
  });
  const hasty = fork(new URL('hasty-client.ts', import.meta.url), [
    JSON.stringify([nodes.endpoints[0], { token, tls: security.tls }]),
  ]);
  const ended = new AbortController();
  hasty.once('exit', () => ended.abort());
  const producer = new OrderedProducer({ cluster: nodes.cluster });
  // Round 0 is the warm-up.
  for (let round = 0; round <= ROUNDS; round++) {
    for (const { order, latencies, results } of round % 2 === 0 ? cases : cases.toReversed()) {
      const load = new SteadyLoad(producer, 'others', OTHERS_PER_SECOND);
      hasty.send(order);
      const [answers] = await once(hasty, 'message', { signal: ended.signal });
      const { failures } = await load.stop();
      if (failures.length > 0) throw new Error(failures[0]);
      if (round === 0) continue;
      latencies.push(...load.latencies);
      for (const answer of answers) results.set(answer, (results.get(answer) ?? 0) + 1);
    }
  }
  hasty.disconnect();
  for (const { name, latencies, results } of cases) {
    const [p50, p99] = [percentile(latencies, 50), percentile(latencies, 99)];
    const requests = [...results].map(([result, count]) => `${count} ${result}`).join(', ');
    console.log(`${name.padEnd(32)} p50 ${p50.toFixed(2)} ms  p99 ${p99.toFixed(2)} ms  ${requests}`);
  }
} finally {
  await nodes.destroy();
  security.destroy();
}
