import { connect } from 'node:net';
import type { NodeId } from '@seriatim/multiraft';
import { describe, expect, test } from 'vitest';
import { encodeLinkRequest, sign } from '../../src/peer/handshake.ts';
import { linkedNodes, node, testLimits, until } from './linked-nodes.ts';
import { RawAcceptor, RawDialler, secret } from './raw-peer.ts';

const { start } = linkedNodes();
const nowhere = { host: '127.0.0.1', port: 1 };
const empty = new Uint8Array(0);

/** A formed node that remembers whom it let in and what it was asked. */
async function witness(limits = testLimits) {
  const noted: [NodeId, number][] = [];
  const asked: NodeId[] = [];
  const running = await start(1, {
    limits,
    admit: async (from, boot) => {
      noted.push([from, boot]);
      return null;
    },
    onStatus: (from) => {
      asked.push(from);
      return Buffer.from('an answer');
    },
  });
  running.links.formed('c1');
  running.links.addPeer(node(2), nowhere);
  return { ...running, noted, asked };
}

describe('a peer that does not know the secret', () => {
  test.each(['control', 'bulk', 'status'] as const)('is not heard for %s', async (purpose) => {
    const a = await witness();
    const stranger = new RawDialler(a.port);
    const answer = await stranger.open(2, purpose, { bootNumber: 99 }, Buffer.from('a guess'));
    expect(answer).toBeNull();
    await until(() => stranger.closed);
    expect([a.noted, a.asked, a.frames]).toEqual([[], [], []]);
  });

  test('gains nothing by sending back what a node has signed for another connection', async () => {
    const a = await witness();
    const first = new RawDialler(a.port);
    const hellos = await first.greet(2, 'control');
    const request = { bootNumber: 3, process: 'ab'.repeat(8), clusterId: 'c1', body: empty };
    const signed = sign(secret.key, 'dialling', hellos, encodeLinkRequest(request));
    const second = new RawDialler(a.port);
    await second.greet(2, 'control');
    second.write(signed);
    await until(() => second.closed);
    expect(a.noted).toEqual([]);
    // The same bytes are good where they belong, which shows that only the connection was wrong.
    first.write(signed);
    await until(() => a.noted.length === 1);
  });

  test('gains nothing by returning the answer of the accepting side as its own request', async () => {
    const a = await witness();
    const peer = new RawDialler(a.port);
    const hellos = await peer.greet(2, 'control');
    peer.write(
      sign(
        secret.key,
        'accepting',
        hellos,
        encodeLinkRequest({ bootNumber: 3, process: 'ab'.repeat(8), clusterId: 'c1', body: empty }),
      ),
    );
    await until(() => peer.closed);
    expect(a.noted).toEqual([]);
  });

  test('is told apart from a broken network, with the file to copy', async () => {
    const a = await start(1, { secret: { key: Buffer.from('another'), file: '/one/secret' } });
    const b = await start(2);
    a.links.formed('c1');
    b.links.formed('c1');
    a.links.addPeer(node(2), { host: '127.0.0.1', port: b.port });
    await until(() => a.log.some(({ event }) => event === 'peer not reached'));
    expect(a.log[0]?.fields['reason']).toContain(
      'another cluster secret than this node (/one/secret): copy the running cluster',
    );
    await until(() => b.log.length > 0);
    expect(b.log[0]?.fields['reason']).toContain('node 1 and does not know the secret in /nodes/secret');
    expect(await a.links.status(node(2), { host: '127.0.0.1', port: b.port }, empty)).toMatchObject({
      type: 'none',
      reason: expect.stringContaining('another cluster secret'),
    });
  });
});

describe('a node that dials', () => {
  test('talks to no other node than the one it expects', async () => {
    const other = new RawAcceptor(3);
    const a = await start(1);
    a.links.addPeer(node(2), { host: '127.0.0.1', port: await other.listen() });
    await until(() => a.log.some(({ fields }) => fields['reason'] === 'node 3 answered, not 2'));
    expect(a.states).toEqual([]);
    other.close();
  });
});

describe('connections that prove nothing', () => {
  test('are closed in time, and a node gets in past any number of them', async () => {
    const a = await witness({
      ...testLimits,
      connections: { connectionsMax: 8, descriptorMax: Number.POSITIVE_INFINITY },
      proofMilliseconds: 300,
    });
    let open = 0;
    for (let count = 0; count < 100; count++) {
      const socket = connect({ host: '127.0.0.1', port: a.port });
      socket.on('connect', () => open++);
      socket.on('error', () => {});
      socket.on('close', () => open--);
      // Silent ones, slow ones, and ones that say a proper hello and no more.
      if (count % 3 === 1) socket.write(Buffer.from([42, 0]));
    }
    await until(() => open > 0 && open <= 8);
    expect(await new RawDialler(a.port).open(2, 'control')).toMatchObject({ type: 'accepted' });
    await until(() => open === 0);
    expect(a.log.filter(({ event }) => event.includes('before it proved itself'))).toHaveLength(1);
  });

  test('can not send more than a hello', async () => {
    const a = await witness();
    const stranger = new RawDialler(a.port);
    stranger.write(new Uint8Array(43));
    await until(() => stranger.closed);
  });

  test('can not announce a large frame after their hello', async () => {
    const a = await witness({ ...testLimits, proofMilliseconds: 60_000 });
    const stranger = new RawDialler(a.port);
    await stranger.greet(2, 'control');
    stranger.socket.write(Buffer.from([1, 16, 0, 0]));
    await until(() => stranger.closed);
  });

  test('are closed when they stop in the middle of the handshake', async () => {
    const a = await witness({ ...testLimits, proofMilliseconds: 50 });
    const stranger = new RawDialler(a.port);
    await stranger.greet(2, 'control');
    await until(() => stranger.closed);
    expect(a.noted).toEqual([]);
  });
});

describe('a node that knows the secret and is confused', () => {
  test('is refused while another process runs under its id, and nothing of it is remembered', async () => {
    const a = await witness();
    expect(await new RawDialler(a.port).open(2, 'control', { process: '11'.repeat(8) })).toMatchObject({
      type: 'accepted',
    });
    const twin = { process: '22'.repeat(8), bootNumber: 1_000 };
    for (const purpose of ['control', 'bulk', 'status'] as const) {
      expect(await new RawDialler(a.port).open(2, purpose, twin)).toMatchObject({
        type: 'refused',
        reason: expect.stringContaining('another process runs as node 2'),
      });
    }
    expect([a.noted, a.asked]).toEqual([[[2, 1]], []]);
  });

  test('is refused under the id of the node it calls, and under an id that nobody has', async () => {
    const a = await witness();
    expect(await new RawDialler(a.port).open(1, 'status')).toMatchObject({ type: 'refused' });
    expect(await new RawDialler(a.port).open(9, 'bulk')).toMatchObject({ type: 'refused' });
    expect([a.noted, a.asked]).toEqual([[], []]);
  });

  test('is refused when it belongs to another cluster, or its disk went back in time', async () => {
    const a = await witness();
    expect(await new RawDialler(a.port).open(2, 'control', { clusterId: 'c2' })).toEqual({
      type: 'refused',
      reason: 'cluster c2, this node belongs to c1',
    });
    expect(a.noted).toEqual([]);
    const b = await start(1, { admit: async () => 'it went back in time' });
    b.links.formed('c1');
    b.links.addPeer(node(2), nowhere);
    const refused = { type: 'refused', reason: 'it went back in time' };
    expect(await new RawDialler(b.port).open(2, 'control')).toEqual(refused);
  });

  test('replaces its own older connection of the same purpose, and no other one', async () => {
    const a = await witness({ ...testLimits, progressMilliseconds: 60_000 });
    const [older, bulk, newer] = [new RawDialler(a.port), new RawDialler(a.port), new RawDialler(a.port)];
    await older.open(2, 'control');
    await bulk.open(2, 'bulk');
    await newer.open(2, 'control');
    await until(() => older.closed);
    bulk.write(Buffer.from([64]));
    newer.write(Buffer.from([65]));
    await until(() => a.frames.length === 2);
    expect([bulk.closed, newer.closed]).toEqual([false, false]);
  });
});

describe('links', () => {
  test('are closed by the side that accepted them when nothing comes any more', async () => {
    const a = await witness({ ...testLimits, progressMilliseconds: 10, looksWithoutProgressMax: 3 });
    const silent = new RawDialler(a.port);
    await silent.open(2, 'control');
    await until(() => silent.closed);
    expect(a.log).toContainEqual({
      event: 'peer connection closed',
      fields: { peer: 2, reason: expect.any(String) },
    });
  });

  test('stay open, and say that bytes arrive, as long as something comes', async () => {
    const a = await witness({ ...testLimits, progressMilliseconds: 10, looksWithoutProgressMax: 3 });
    const idle = new RawDialler(a.port);
    await idle.open(2, 'control');
    for (let round = 0; round < 10; round++) {
      idle.write(Buffer.from([0]));
      expect([...((await idle.next()) ?? [])]).toEqual([0]);
    }
    expect(a.frames).toEqual([]);
  });
});
