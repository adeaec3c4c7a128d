/** Faults of single connections, which the state of a node must show as they are. */
import { afterEach, describe, expect, test } from 'vitest';
import { BulkWire } from '../../../../test/support/bulk-wire.ts';
import { linkedNodes, node, type Running, testLimits, until } from './linked-nodes.ts';

const { start } = linkedNodes();
const limits = { ...testLimits, progressMilliseconds: 10, looksWithoutProgressMax: 6 };

const wires: BulkWire[] = [];
afterEach(() => {
  for (const wire of wires.splice(0)) wire.close();
});

/** Node 1 reaches node 2 through a wire; node 2 reaches node 1 directly. */
async function wired(): Promise<{ a: Running; b: Running; wire: BulkWire }> {
  const [a, b] = [await start(1, { limits }), await start(2, { limits })];
  const wire = await BulkWire.open(() => b.port);
  wires.push(wire);
  a.links.formed('c1');
  b.links.formed('c1');
  b.links.addPeer(node(1), { host: '127.0.0.1', port: a.port });
  a.links.addPeer(node(2), { host: '127.0.0.1', port: wire.port });
  await until(() => a.links.peerState(node(2)) === 'up' && b.links.peerState(node(1)) === 'up');
  return { a, b, wire };
}

describe('a bulk connection', () => {
  test('that hangs is opened again, and no heartbeat goes out before it is', async () => {
    const { a, b, wire } = await wired();
    const heartbeat = (): boolean => a.links.send(node(2), 'control', [Buffer.from([64])]);
    wire.hangingNode = 1;
    expect(a.links.send(node(2), 'bulk', [Buffer.from([65])])).toBe(true);
    expect(heartbeat()).toBe(true);
    await until(() => wire.bulkConnections > 1);
    expect(heartbeat()).toBe(false);
    wire.hangingNode = 0;
    await until(heartbeat);
    a.links.send(node(2), 'bulk', [Buffer.from([66])]);
    await until(() => b.frames.some(({ channel }) => channel === 'bulk'));
    expect(b.frames.filter(({ channel }) => channel === 'bulk').map(({ frame }) => frame[0])).toEqual([66]);
  });

  test('that is only slow brings a long queue over without being cut', async () => {
    const { a, b, wire } = await wired();
    wire.pieceBytes = 4_096;
    a.links.send(node(2), 'bulk', [Buffer.alloc(400_000, 64)]);
    await until(() => b.frames.length === 1);
    expect(wire.bulkConnections).toBe(1);
  });
});

describe('a node that is heard but whose port refuses connections', () => {
  test('is down, not gone, until it is not heard any more', async () => {
    const [a, b] = [await start(1), await start(2)];
    a.links.formed('c1');
    b.links.formed('c1');
    a.links.addPeer(node(2), { host: '127.0.0.1', port: 1 });
    await until(() => a.links.peerState(node(2)) === 'refused');
    b.links.addPeer(node(1), { host: '127.0.0.1', port: a.port });
    await until(() => b.links.peerState(node(1)) === 'up');
    expect(a.links.peerState(node(2))).toBe('down');
    b.links.send(node(1), 'control', [Buffer.from([64])]);
    await until(() => a.frames.length === 1);
    expect(a.log.some(({ fields }) => String(fields['reason']).includes('ECONNREFUSED'))).toBe(true);
    await b.links.close();
    await until(() => a.links.peerState(node(2)) === 'refused');
    expect(a.states.map(({ state }) => state)).toEqual(['refused', 'down', 'refused']);
  });
});
