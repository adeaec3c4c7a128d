/** Measures sends of one message of 100 bytes each, of which thousands overlap. */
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
 * sends overlap.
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
          await profiled(profile, shared.pids, () => round(withIds, 'profile', 4 * seconds));
      }
    }),
  );
}
