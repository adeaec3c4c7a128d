/** Nodes and consumers go on when nothing takes their log. It needs `/dev/full` and `mkfifo`. */

import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { repository } from '../../support/source-files.ts';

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

/** Fails each message once, which makes the SDK write a line. */
const CONSUMER = `
import { TestBroker } from '@seriatim/testing';
const broker = await TestBroker.start();
const { admin } = broker.cluster;
await admin.topics.create({ name: 't' });
await admin.subscriptions.create({ topic: 't', name: 's' });
for (const group of 'abc') await broker.cluster.producer().send('t', { group, value: '' });
let handled = 0;
void broker.cluster.consumer({ topic: 't', subscription: 's' }).run(({ attempt }) => {
  if (attempt === 1) throw new Error('once');
  handled++;
});
while (handled < 3) await broker.advance(1_000).then(() => new Promise(setImmediate));
console.log(handled);
process.exit();
`;

it('a consumer goes on when its stderr is a full device', async () => {
  const command = ['-c', 'exec "$0" --input-type=module -e "$1" 2>/dev/full', process.execPath, CONSUMER];
  const { stdout } = await promisify(execFile)('sh', command, { cwd: repository });
  expect(stdout).toBe('3\n');
});
