import { readdirSync, readFileSync, statSync, truncateSync } from 'node:fs';
import { basename, join } from 'node:path';
import { OrderedProducer } from '@seriatim/client';
import { META_SHARD } from '@seriatim/multiraft';
import { expect, onTestFinished, test } from 'vitest';
import { command, startReady } from '../../support/operator.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';

const SEGMENT_BYTES = 64 * 1024;

function filesBelow(directory: string): readonly string[] {
  const paths = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  return paths.map((path) => join(directory, path));
}

test('the meta log stays small, and a node without its state gets that from the others', async () => {
  const storage = { segmentBytes: SEGMENT_BYTES, imageAfterBytes: SEGMENT_BYTES };
  const nodes = await ProcessCluster.start({ settings: { storage, retentionCheckMilliseconds: 200 } });
  onTestFinished(() => nodes.destroy());
  await nodes.admin.topics.create({ name: 'orders' });
  const producer = new OrderedProducer({ cluster: nodes.cluster });
  // The names of these groups fill 30 segments.
  for (let round = 0; round < 100; round++) {
    const groups = Array.from({ length: 100 }, (_, at) => `${round}-${at}-`.padEnd(200, 'x'));
    await producer.send(
      'orders',
      groups.map((group) => ({ group, value: '' })),
    );
  }
  for (const { directory } of nodes.nodes) {
    const sizes = () =>
      filesBelow(join(directory, 'segments', `${META_SHARD}`)).map((file) => statSync(file).size);
    await expect
      .poll(() => sizes().reduce((sum, size) => sum + size), { timeout: 20_000 })
      .toBeLessThan(12 * SEGMENT_BYTES);
  }

  // The leader still has the whole log in its memory.
  await nodes.killAll();
  await nodes.startAll();
  await command(nodes, `node replace 1 4 --peer ${await nodes.launchNew()} --wait`);
  // Node 4 began with an image, so neither its journal nor its segments can rebuild the state.
  const node = nodes.node(4);
  await nodes.stop(node);
  const images = filesBelow(join(node.directory, 'images')).filter(
    (file) => Number.parseInt(basename(file), 10) === META_SHARD,
  );
  expect(images).not.toEqual([]);
  for (const file of images) truncateSync(file, 100);
  await startReady(nodes, node);
  // The node answers this from its own copy of the meta state.
  const answer = await fetch(`http://127.0.0.1:${nodes.ports[3]?.http}/api/GetOverview`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: '{}',
  });
  expect(await answer.json()).toMatchObject({ overview: { topics: [{ groups: 10_000 }] } });
  expect(readFileSync(node.logFile, 'utf8')).toContain('the state of the meta shard is lost');
});
