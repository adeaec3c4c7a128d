/** Measures sends of one message of 100 bytes each, of which thousands overlap. */
import { join, resolve } from 'node:path';
import { SPREAD_LEADERS, StepCluster } from '../../test/long/ledger/steps/step-cluster.ts';
import { repository } from '../../test/support/source-files.ts';
import { profiled } from '../support/probe.ts';
import { alternate, GROUPS, type Load, messageOf, pidsOf, round, withClient } from './rounds.ts';

const SENDS_AT_ONCE = 4_096;
/** With so many groups, a group seldom has two sends at once. */
const MANY_GROUPS = 20_000;
/** Ids then end as fast as they come, as they do on a topic that has run for some time. */
const ID_WINDOW = '5s';

/**
 * Compares sends that each have an id with the same sends without one. With few groups, a group's
 * sends overlap. Without ids they then share a run, and with ids they go one after the other.
 */
export function measureIds(seconds: number, profile: string | undefined): Promise<void> {
  return StepCluster.run({ settings: SPREAD_LEADERS }, ({ nodes }) =>
    withClient(repository, nodes, async (cluster) => {
      for (const name of ['with', 'without'])
        await cluster.admin.topics.create({ name, idWindow: ID_WINDOW });
      const [first, second] = [cluster.producer(), cluster.producer()];
      const shared = { atOnce: SENDS_AT_ONCE, pids: pidsOf(nodes) };
      for (const groups of [MANY_GROUPS, GROUPS]) {
        const withIds: Load = {
          ...shared,
          name: 'with ids',
          request: (n) => first.send('with', messageOf(n, groups), { id: `send-${n}` }),
        };
        const plain: Load = {
          ...shared,
          name: 'without ids',
          request: (n) => second.send('without', messageOf(n, groups)),
        };
        const [rate = 0, without = 0] = (await alternate([withIds, plain], seconds)).map((one) => one.rate);
        console.log(
          `ids, ${groups} groups: ${rate} sends a second with ids, ${(rate / without).toFixed(2)} of the ${without} without`,
        );
        if (profile !== undefined && groups === MANY_GROUPS)
          await profiled(join(profile, 'ids'), shared.pids, () => round(withIds, 'profile', 4 * seconds));
      }
    }),
  );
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
  return StepCluster.run({ settings: SPREAD_LEADERS, program }, ({ nodes }) =>
    withClient(directory, nodes, async (cluster) => {
      await cluster.admin.topics.create({ name: 'plain' });
      const producer = cluster.producer();
      const request = (number: number): Promise<unknown> => producer.send('plain', messageOf(number));
      await use({ name, request, atOnce: SENDS_AT_ONCE, pids: pidsOf(nodes) });
    }),
  );
}
