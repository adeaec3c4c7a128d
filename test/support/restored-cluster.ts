import { createHash } from 'node:crypto';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { BackupSource } from '@seriatim/broker';
import { Cluster, Reader, type StoredMessage } from '@seriatim/client';
import { CLUSTER_HEADER } from '@seriatim/protocol';
import { expect, onTestFinished } from 'vitest';
import { everyShardLed } from '../../scripts/lib/cluster-status.mjs';
import { NodeProcess } from '../../scripts/lib/node-process.mjs';
import { seriatim } from './command.ts';
import { freePorts } from './free-ports.ts';

/** Real nodes with any ids, for `seriatim backup restore`. They end with the test. */
export async function newCluster(ids: readonly number[]) {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-restored-'));
  const addresses = (await freePorts(ids.length * 3)).map((port) => `127.0.0.1:${port}`);
  const [endpoints, peerAddresses] = [addresses.splice(0, ids.length), addresses.splice(0, ids.length)];
  const peers = ids.map((id, at) => ({ id, address: peerAddresses[at] }));
  const fileOf = (id: number): string => join(directory, `${id}.json`);
  const nodes = ids.map((nodeId, at) => {
    const dataDirectory = join(directory, `node-${nodeId}`);
    const listen = { client: endpoints[at], peer: peerAddresses[at], http: addresses[at] };
    const settings = { nodeId, dataDirectory, listen, peers, clusterSecretFile: join(directory, 'secret') };
    writeFileSync(fileOf(nodeId), JSON.stringify(settings));
    return new NodeProcess(nodeId, dataDirectory, settings);
  });
  const cluster = new Cluster({ endpoints, quiet: true });
  onTestFinished(async () => {
    cluster.close();
    await Promise.all(nodes.map((node) => node.kill()));
    // A node's index process can write for a moment after the node has ended.
    await rm(directory, { recursive: true, force: true, maxRetries: 5 });
  });
  const restore = (id: number, ...args: string[]) =>
    seriatim([], 'backup', 'restore', '--config', fileOf(id), ...args);
  /** Restores some of the nodes, and starts all. */
  const start = async (args: readonly string[], restored = ids): Promise<void> => {
    for (const result of await Promise.all(restored.map((id) => restore(id, ...args)))) {
      expect(result.code, result.stderr).toBe(0);
    }
    for (const node of nodes) node.start();
    await everyShardLed(cluster, ids.length, {
      giveUp: () => nodes.find((node) => !node.running)?.logTail(),
    });
  };
  /** What the first node says to a call that names another cluster. */
  const answerToStranger = async (): Promise<string> => {
    const headers = { 'content-type': 'application/json', [CLUSTER_HEADER]: 'other' };
    const url = `http://${addresses[0]}/api/ListTopics`;
    return (await fetch(url, { method: 'POST', headers, body: '{}' })).text();
  };
  return { cluster, admin: cluster.admin, endpoints, nodes, restore, start, answerToStranger };
}

/** A source for a backup in the test's own process. `before` runs before each call. */
export function sourceOf(
  cluster: Cluster,
  before: (name: string, request: object) => unknown = () => {},
): BackupSource {
  return async (name, request) => {
    await before(name, request);
    return cluster.retrying(name, {}, ({ connection, timeoutMilliseconds }) =>
      connection.call(name, request, timeoutMilliseconds),
    );
  };
}

/** All messages of a topic, by partition and offset. */
export async function messagesOf(cluster: Cluster, topic: string): Promise<StoredMessage[]> {
  const messages: StoredMessage[] = [];
  for await (const message of new Reader({ cluster }).read({ topic, untilEnd: true })) messages.push(message);
  return messages.sort((a, b) => a.partition - b.partition || a.offset - b.offset);
}

/** For each topic, a checksum of all fields of all messages. */
export async function checksums(cluster: Cluster): Promise<Record<string, string>> {
  const sums: Record<string, string> = {};
  for (const { name } of await cluster.admin.topics.list()) {
    const hash = createHash('sha256');
    const messages = await messagesOf(cluster, name);
    for (const { messageId, value, position: _ofItsCluster, ...fields } of messages)
      hash.update(messageId).update(JSON.stringify(fields)).update(value);
    sums[name] = `${messages.length} messages, ${hash.digest('hex')}`;
  }
  return sums;
}
