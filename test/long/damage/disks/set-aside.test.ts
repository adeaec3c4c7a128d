/** Nodes that lost their memory: their data is kept until the cluster holds all of it again. */
import { execFileSync } from 'node:child_process';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { OrderedProducer, Reader } from '@seriatim/client';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { NodeProcess } from '../../../../scripts/lib/node-process.mjs';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { repository } from '../../../support/source-files.ts';

const PROGRAM = join(repository, 'packages', 'broker', 'bin', 'seriatim-node.js');
const MESSAGES = 50;

let cluster: ProcessCluster;

beforeEach(async () => {
  // Nodes that stop together wait in vain to hand their leaderships over.
  cluster = await ProcessCluster.start({ settings: { shutdownMilliseconds: 2_000 } });
  await cluster.admin.topics.create({ name: 'orders', partitions: 2, replicas: 3, compress: 1 });
  const producer = new OrderedProducer({ cluster: cluster.cluster });
  for (let n = 1; n <= MESSAGES; n++) {
    await producer.sendSingleOrderedMessage('orders', 'g', undefined, String(n));
  }
  await producer.close();
});

afterEach(() => cluster?.destroy());

async function sequences(): Promise<number[]> {
  const found: number[] = [];
  const reader = new Reader({ cluster: cluster.cluster });
  for await (const { sequence } of reader.read({ topic: 'orders', group: 'g', untilEnd: true }))
    found.push(sequence);
  return found;
}

const all = Array.from({ length: MESSAGES }, (_, n) => n + 1);
const asideOf = (node: NodeProcess): string => join(node.directory, 'set-aside');

it('data that a node set aside goes when its new replicas have caught up, not before', async () => {
  const node = cluster.node(3);
  await cluster.stop(node);
  rmSync(join(node.directory, 'identity'));
  // Without a majority nobody can give it replicas.
  await cluster.stop(cluster.node(2));
  cluster.launch(node);
  await expect.poll(() => existsSync(asideOf(node)), { timeout: 20_000 }).toBe(true);
  await expect
    .poll(async () => (await cluster.http(node, '/readyz')).text(), { timeout: 20_000 })
    .toContain('waits for new replicas');
  expect(existsSync(join(asideOf(node), '1', 'journal'))).toBe(true);
  await cluster.startAll();
  await expect.poll(() => existsSync(asideOf(node)), { timeout: 60_000 }).toBe(false);
  await cluster.stop(cluster.node(1));
  expect(await sequences()).toEqual(all);
}, 180_000);

it('when all nodes have forgotten their cluster, each says which command brings its data back', async () => {
  await Promise.all(cluster.nodes.map((node) => cluster.stop(node)));
  for (const node of cluster.nodes) writeFileSync(join(node.directory, 'identity'), 'damaged');
  for (const node of cluster.nodes) cluster.launch(node);
  for (const node of cluster.nodes) {
    const command = `seriatim-node restore-set-aside ${node.directory}`;
    const page = async (): Promise<string> =>
      (await cluster.http(node, '/readyz').catch(() => null))?.text() ?? '';
    await expect.poll(page, { timeout: 20_000 }).toContain(command);
  }
  await Promise.all(cluster.nodes.map((node) => cluster.stop(node)));
  for (const node of cluster.nodes) {
    execFileSync(process.execPath, [PROGRAM, 'restore-set-aside', node.directory], { stdio: 'pipe' });
  }
  await cluster.startAll();
  expect(await sequences()).toEqual(all);
}, 180_000);
