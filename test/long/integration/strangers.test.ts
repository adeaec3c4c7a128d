/** What reaches the peer ports and is no node of the cluster changes nothing, whatever it says. */
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { defaultPeerLimits, PeerLinks } from '@seriatim/broker';
import { OrderedProducer, Reader } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { NodeProcess, pause, until } from '../../../scripts/lib/node-process.mjs';
import { freePorts } from '../../support/free-ports.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';

const DESCRIPTORS = 256;

let cluster: ProcessCluster;
let producer: OrderedProducer;

beforeAll(async () => {
  cluster = await ProcessCluster.start();
  await cluster.admin.topics.create({ name: 'orders', partitions: 4, replicas: 3 });
  producer = new OrderedProducer({ cluster: cluster.cluster });
});

afterAll(async () => {
  await producer?.close();
  await cluster?.destroy();
});

async function sequences(group: string): Promise<number[]> {
  const found: number[] = [];
  const reader = new Reader({ cluster: cluster.cluster });
  for await (const message of reader.read({ topic: 'orders', group, untilEnd: true })) {
    found.push(message.sequence);
  }
  return found;
}

/**
 * Says to every node that it is one of the others, started so often that the real one looks old.
 */
async function forgeStarts(clusterId: string): Promise<void> {
  const forgers = cluster.nodes.map(
    ({ id }) =>
      new PeerLinks({
        node: id as NodeId,
        bootNumber: () => 1_000_000,
        listen: { host: '127.0.0.1', port: 0 },
        limits: defaultPeerLimits,
        secret: { key: Buffer.from('a guess'), file: 'nowhere' },
        admit: async () => null,
        onStatus: () => new Uint8Array(0),
        log: () => {},
      }),
  );
  for (const forger of forgers) {
    await forger.listen();
    forger.formed(clusterId);
    for (const [index, { peer }] of cluster.ports.entries()) {
      forger.addPeer((index + 1) as NodeId, { host: '127.0.0.1', port: peer });
    }
  }
  await pause(1_500);
  await Promise.all(forgers.map((forger) => forger.close()));
}

describe('the peer ports', () => {
  it('do not let a stranger make nodes believe that they have lost their disks', async () => {
    for (const value of ['1', '2', '3']) {
      await producer.sendSingleOrderedMessage('orders', 'known', undefined, value);
    }
    const { clusterId } = await cluster.admin.cluster.get();
    await forgeStarts(clusterId);
    await cluster.killAll();
    // The next test needs nodes that can open few files.
    for (const node of cluster.nodes) node.wrapper = ['sh', '-c', `ulimit -n ${DESCRIPTORS}; exec "$0" "$@"`];
    await cluster.startAll();
    expect(await sequences('known')).toEqual([1, 2, 3]);
  });

  it('take more idle and garbage connections than a node may have files', async () => {
    const sockets: Socket[] = [];
    for (const { peer } of cluster.ports) {
      for (let count = 0; count < DESCRIPTORS + 44; count++) {
        const socket = connect({ host: '127.0.0.1', port: peer });
        socket.on('error', () => {});
        if (count % 2 === 0) socket.write(Buffer.alloc(1 + (count % 64), count));
        sockets.push(socket);
      }
    }
    for (let count = 0; count < 20; count++) {
      await producer.sendSingleOrderedMessage('orders', 'crowded', undefined, String(count));
    }
    // Each has a minute to prove who it is.
    expect(defaultPeerLimits.proofMilliseconds).toBe(60_000);
    await until('the end of all strangers', 150_000, () => sockets.every((socket) => socket.closed));
    expect(cluster.unexpectedEnds).toEqual([]);
    expect(await sequences('crowded')).toEqual(Array.from({ length: 20 }, (_, index) => index + 1));
  });

  it('refuse a second node with the id of one that runs, which keeps its replicas', async () => {
    const [client, peer, http] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
    const real = cluster.node(2);
    const directory = join(cluster.directory, 'second-node-2');
    const listen = { client, peer, http };
    const advertise = { client, peer };
    const twin = new NodeProcess(2, directory, {
      ...real.settings,
      dataDirectory: directory,
      listen,
      advertise,
    });
    twin.start();
    try {
      await until('the refusal', 20_000, () => twin.logTail(50).includes('another process runs as node 2'));
    } finally {
      await twin.kill();
    }
    await cluster.kill(real);
    await cluster.startAll();
    expect(real.logTail(100)).not.toContain('lost its memory');
    expect(await sequences('known')).toEqual([1, 2, 3]);
  });
});
