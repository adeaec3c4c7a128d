/** A node goes on when nothing takes its log. These tests need `/dev/full` and `mkfifo`. */
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../support/process-cluster.ts';

/** Shell commands that run the node. `$0` is a free path. */
const OUTPUTS = {
  'a full device': 'exec "$@" >/dev/full 2>&1',
  'a closed pipe': 'mkfifo "$0"; exec 3<>"$0" >"$0" 2>&1 3<&-; exec "$@"',
  'a full pipe that nobody reads':
    'mkfifo "$0"; exec 3<>"$0"; dd if=/dev/zero of="$0" bs=4096 oflag=nonblock; exec "$@" >"$0" 2>&1',
};

it.each(Object.entries(OUTPUTS))('a node whose output is %s serves, and stops cleanly', async (_, shell) => {
  const nodes = await ProcessCluster.start({ nodes: 1 });
  onTestFinished(() => nodes.destroy());
  const node = nodes.node(1);
  await nodes.kill(node);
  node.wrapper = ['sh', '-c', shell, join(nodes.directory, 'pipe')];
  await nodes.startAll();
  // This writes a line of the audit log.
  await nodes.cluster.admin.topics.create({ name: 'orders', partitions: 1 });
  const producer = nodes.cluster.producer();
  expect(await producer.send('orders', { group: 'a', value: '1' })).toMatchObject({ sequence: 1 });
  await producer.close();
  expect(await nodes.stop(node)).toBe(true);
  expect(nodes.unexpectedEnds).toEqual([]);
});
