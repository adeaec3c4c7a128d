/** Backups while topics come and go, on whole nodes in virtual time. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type BackupSource,
  createBackup,
  loadConfig,
  restoreBackup,
  verifyBackup,
} from '@seriatim/broker/internal';
import type { Cluster } from '@seriatim/client';
import { expect, it } from 'vitest';
import { peerAddressOf } from '../../../src/nodes/node-addresses.ts';
import type { SimulatedCluster } from '../../../src/nodes/simulated-cluster.ts';
import { onThreeNodes } from '../../support/node-scenario.ts';

/**
 * Makes a backup, verifies it and restores it. Returns the messages of each topic. The files are
 * real, so virtual time passes only during calls.
 */
async function backUp({ scheduler }: SimulatedCluster, cluster: Cluster, afterCut = async () => {}) {
  const root = mkdtempSync(join(tmpdir(), 'seriatim-backup-'));
  const path = join(root, 'backup');
  let thaw = scheduler.freeze();
  const source: BackupSource = async (name, request) => {
    thaw();
    try {
      const answer = await cluster.retrying(name, {}, ({ connection, timeoutMilliseconds }) =>
        connection.call(name, request, timeoutMilliseconds),
      );
      if (name === 'TakeCut') await afterCut();
      return answer;
    } finally {
      thaw = scheduler.freeze();
    }
  };
  try {
    const { deletedTopics } = await createBackup(source, path);
    const { topics } = await verifyBackup(path);
    expect(topics.flatMap(({ problems }) => problems)).toEqual([]);
    const flags = ['--node-id=1', `--data-directory=${root}/data`, `--peers=1=${peerAddressOf(1)}`];
    await restoreBackup(path, loadConfig({ arguments: flags, environment: {} }), []);
    return { deletedTopics, messages: Object.fromEntries(topics.map((one) => [one.name, one.messages])) };
  } finally {
    rmSync(root, { recursive: true });
    thaw();
  }
}

async function createWithMessage(cluster: Cluster, name: string): Promise<void> {
  await cluster.admin.topics.create({ name, partitions: 1, compress: 1 });
  await cluster.admin.subscriptions.create({ topic: name, name: 's' });
  await cluster.producer().send(name, { group: 'g', value: 'x' });
}

it('takes another cut if messages go to a new topic, and their old topic is deleted', () =>
  onThreeNodes(async ({ world }, connect) => {
    const cluster = connect();
    await createWithMessage(cluster, 'old');
    let cuts = 0;
    const { deletedTopics, messages } = await backUp(world, cluster, async () => {
      if (cuts++ > 0) return;
      await createWithMessage(cluster, 'new');
      await cluster.admin.topics.delete('old');
    });
    expect(messages).toMatchObject({ new: 1 });
    expect(deletedTopics).toEqual([]);
  }));

it('leaves a topic out if a deletion overtakes every cut', () =>
  onThreeNodes(async ({ world }, connect) => {
    const cluster = connect();
    for (const name of ['kept', 'x0']) await createWithMessage(cluster, name);
    let cuts = 0;
    const { deletedTopics, messages } = await backUp(world, cluster, async () => {
      await cluster.admin.topics.delete(`x${cuts}`);
      await createWithMessage(cluster, `x${++cuts}`);
    });
    expect(messages).toMatchObject({ kept: 1 });
    expect(Object.keys(messages).filter((name) => name.startsWith('x'))).toEqual([]);
    expect(deletedTopics).toEqual([`x${cuts - 1}`]);
  }));

it('leaves out no topic that a remaining subscription emits to', () =>
  onThreeNodes(async ({ world }, connect) => {
    const cluster = connect();
    const { subscriptions, topics } = cluster.admin;
    for (const name of ['kept', 'x0']) await createWithMessage(cluster, name);
    await subscriptions.create({ topic: 'kept', name: 'steps0', steps: true, emitsTo: ['x0'] });
    let cuts = 0;
    const { deletedTopics, messages } = await backUp(world, cluster, async () => {
      if (cuts === 6) return;
      await subscriptions.delete('kept', `steps${cuts}`);
      await topics.delete(`x${cuts}`);
      await createWithMessage(cluster, `x${++cuts}`);
      await subscriptions.create({ topic: 'kept', name: `steps${cuts}`, steps: true, emitsTo: [`x${cuts}`] });
    });
    expect(messages).toMatchObject({ kept: 1, x6: 1 });
    expect(deletedTopics).toEqual([]);
  }));

it('finishes while topics are created and deleted without a pause', () =>
  onThreeNodes(async ({ world }, connect) => {
    const cluster = connect();
    await createWithMessage(cluster, 'kept');
    let goesOn = true;
    const churn = async (name: string): Promise<void> => {
      while (goesOn) {
        await cluster.admin.topics.create({ name, partitions: 2, compress: 1 });
        await cluster.admin.topics.delete(name);
      }
    };
    const churning = Promise.all(['a', 'b', 'c', 'd'].map(churn));
    await world.scheduler.sleep(200);
    for (let run = 0; run < 3; run++)
      expect((await backUp(world, cluster)).messages).toMatchObject({ kept: 1 });
    goesOn = false;
    await churning;
  }));
