/**
 * Each fault lasts until the work that began during it is done. The simulations hold the limits on
 * time, and `npm run bench -- partial-failures` measures them with real nodes.
 */
import { WORK_KINDS } from '@seriatim/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { RawClient } from '../../support/raw-client.ts';
import { HalfFailingCluster } from './half-failing-cluster.ts';
import { FAULT_SERIES } from './partial-faults.ts';

/** The first field of a request to create or delete a topic. */
const NAME_FIELD = Buffer.from('\x0a\x05again');

test('all work goes on with a cut link, and with a leader behind a firewall', {
  timeout: 300_000,
}, async () => {
  const cluster = await HalfFailingCluster.start({ nodes: 3, tls: true, ownDisks: false });
  onTestFinished(() => cluster.close());
  const faults = FAULT_SERIES.flat().filter(({ name }) =>
    ['link M-A cut', 'M behind a firewall'].includes(name),
  );
  expect(faults).toHaveLength(2);
  for (const { play } of faults) {
    await play(cluster);
    expect(Object.keys(cluster.takeLongest()).sort()).toEqual(WORK_KINDS.toSorted());
  }
  expect(cluster.violations).toEqual([]);
});

test('a deletion that waited in a cut link does not hit the next topic of that name', async () => {
  const cluster = await HalfFailingCluster.start({ nodes: 3, tls: false, ownDisks: false });
  onTestFinished(() => cluster.close());
  const { ids, network, nodes } = cluster;
  const { topics } = nodes.cluster.admin;
  await topics.create({ name: 'again', partitions: 1 });
  const mute = ((await nodes.metaLeader()).id % ids.length) + 1;
  const client = new RawClient(nodes.endpoints[mute - 1] ?? '');
  onTestFinished(() => client.close());

  for (const other of ids) network.cut(mute, other);
  const first = await client.unary('DeleteTopic', NAME_FIELD);
  expect(first.status).toBe('UNAVAILABLE');
  await topics.delete('again');
  // The mute node still knows the deleted topic, and must not say that it exists.
  expect((await client.unary('CreateTopic', NAME_FIELD)).status).toBe('UNAVAILABLE');
  const { id } = await topics.create({ name: 'again', partitions: 1 });
  network.heal();

  await cluster.calm();
  expect((await topics.get('again')).topic?.id).toBe(id);
});
