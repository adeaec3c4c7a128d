import { expect, it, onTestFinished } from 'vitest';
import { CheckedLoad } from '../../support/checked-load.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';

const MESSAGES_PER_SECOND = 4_000;

it('loses, doubles and reorders nothing when leaders are killed under load', async () => {
  const nodes = await ProcessCluster.start();
  onTestFinished(() => nodes.destroy());
  const load = await CheckedLoad.start(nodes, MESSAGES_PER_SECOND);
  for (const leader of [() => nodes.leaderOf(load.topic, 0), () => nodes.metaLeader()]) {
    await nodes.kill(await leader());
    await load.progress();
    await nodes.startAll();
    await load.progress();
  }
  expect((await load.stop()).wrong).toEqual([]);
  expect(nodes.unexpectedEnds).toEqual([]);
});
