/** Measures sends of one message of 100 bytes each, of which thousands overlap. */
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import type { Cluster } from '@seriatim/client';
import { SPREAD_LEADERS, StepCluster } from '../steps/step-cluster.ts';
import { repository } from '../support/source-files.ts';
import { alternate, groupOf, type Load, pidsOf, VALUE } from './rounds.ts';

const SENDS_AT_ONCE = 4_096;
/** Ids then end as fast as they come, as they do on a topic that has run for some time. */
const ID_WINDOW = '5s';

/** Compares sends that each have an id with the same sends without one. */
export function measureIds(seconds: number): Promise<void> {
  return StepCluster.run({ settings: SPREAD_LEADERS }, async ({ nodes }) => {
    const { cluster } = nodes;
    for (const name of ['with', 'without']) await cluster.admin.topics.create({ name, idWindow: ID_WINDOW });
    const [first, second] = [cluster.producer(), cluster.producer()];
    const shared = { atOnce: SENDS_AT_ONCE, pids: pidsOf(nodes) };
    const loads: Load[] = [
      { ...shared, name: 'with ids', request: (n) => first.send('with', messageOf(n), { id: `send-${n}` }) },
      { ...shared, name: 'without ids', request: (n) => second.send('without', messageOf(n)) },
    ];
    const [rate = 0, without = 0] = (await alternate(loads, seconds)).map((figures) => figures.rate);
    console.log(
      `ids: ${rate} sends a second with ids, ${(rate / without).toFixed(2)} of the ${without} without`,
    );
  });
}

/** Compares sends without ids in this build and another one. Each uses its own client and nodes. */
export function measureAgainst(other: string, seconds: number): Promise<void> {
  return withBuild('this build', repository, (own) =>
    withBuild('the other build', resolve(other), async (theirs) => {
      const [rate = 0, before = 0] = (await alternate([own, theirs], seconds)).map((figures) => figures.rate);
      console.log(
        `against: ${rate} sends a second without ids, ${(rate / before).toFixed(3)} of the other build's ${before}`,
      );
    }),
  );
}

function withBuild(name: string, directory: string, use: (load: Load) => Promise<void>): Promise<void> {
  const program = join(directory, 'dist/node_modules/@seriatim/broker/bin/seriatim-node.js');
  return StepCluster.run({ settings: SPREAD_LEADERS, program }, async ({ nodes }) => {
    const client = createRequire(import.meta.url)(join(directory, 'dist/index.cjs'));
    const cluster: Cluster = new client.Cluster({ endpoints: nodes.endpoints });
    try {
      await cluster.admin.topics.create({ name: 'plain' });
      const producer = cluster.producer();
      const request = (number: number): Promise<unknown> => producer.send('plain', messageOf(number));
      await use({ name, request, atOnce: SENDS_AT_ONCE, pids: pidsOf(nodes) });
    } finally {
      cluster.close();
    }
  });
}

const messageOf = (number: number) => ({ group: groupOf(number), value: VALUE });
