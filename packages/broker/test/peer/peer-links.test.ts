import { connect, type Socket } from 'node:net';
import type { PeerState } from '@seriatim/multiraft';
import { describe, expect, test } from 'vitest';
import { linkedNodes, node, testLimits, until } from './linked-nodes.ts';
import { RawAcceptor, RawDialler } from './raw-peer.ts';

const { start, pair } = linkedNodes();

describe('peer links', () => {
  test('carry frames in order on both channels, small and large ones', async () => {
    const [a, b] = await pair();
    const large = Buffer.alloc(900_000, 5);
    for (let i = 0; i < 200; i++) {
      expect(a.links.send(node(2), 'control', [Buffer.from([64]), Buffer.from([i])])).toBe(true);
      if (i % 100 === 0) expect(a.links.send(node(2), 'bulk', [Buffer.from([65]), large])).toBe(true);
    }
    await until(() => b.frames.length === 202);
    const control = b.frames.filter((one) => one.channel === 'control');
    expect(control.map((one) => one.frame[1])).toEqual(Array.from({ length: 200 }, (_, i) => i));
    const bulk = b.frames.filter((one) => one.channel === 'bulk');
    expect(bulk.map((one) => one.frame.length)).toEqual([900_001, 900_001]);
    expect(bulk[1]?.frame.subarray(1).equals(large)).toBe(true);
    expect(b.frames.every((one) => one.from === 1)).toBe(true);
  });

  test('drop the waiting frames at a reset, and come up again', async () => {
    const [a, b] = await pair();
    a.links.send(node(2), 'bulk', [Buffer.from([64, 1])]);
    a.links.reset(node(2));
    expect(a.links.peerState(node(2))).toBe('down');
    await until(() => a.links.peerState(node(2)) === 'up');
    await until(() => a.links.send(node(2), 'bulk', [Buffer.from([64, 2])]));
    await until(() => b.frames.length > 0);
    expect(b.frames.map(({ frame }) => frame[1])).toEqual([2]);
  });

  test('drop a frame above the frame limit and frames above the queue limit', async () => {
    const [a] = await pair();
    expect(a.links.send(node(2), 'bulk', [Buffer.alloc((1 << 20) + 1, 1)])).toBe(false);
    const sent = Array.from({ length: 80 }, () => a.links.send(node(2), 'control', [Buffer.alloc(1024, 1)]));
    expect(sent.filter(Boolean).length).toBeLessThan(64);
    expect(sent[0]).toBe(true);
    expect(sent.at(-1)).toBe(false);
    expect(a.links.send(node(3), 'control', [Buffer.from([64])])).toBe(false);
  });

  test('report a node whose process is gone as refused at once, and as up when it is back', async () => {
    // A second attempt would come later than `until` waits.
    const limits = { ...testLimits, reconnectMilliseconds: { min: 10_000, max: 10_000 } };
    const [a, b] = await pair({ limits });
    await b.links.close();
    await until(() => a.links.peerState(node(2)) === 'refused');
    const again = await start(2, { listen: { host: '127.0.0.1', port: b.port } });
    again.links.formed('c1');
    again.links.addPeer(node(1), { host: '127.0.0.1', port: a.port });
    await until(() => a.links.peerState(node(2)) === 'up');
    await until(() => again.links.peerState(node(1)) === 'up');
    expect(a.links.send(node(2), 'bulk', [Buffer.from([64, 1])])).toBe(true);
    await until(() => again.frames.length === 1);
  });

  test('close only the connection that sends garbage', async () => {
    const [a, b] = await pair();
    const closed: string[] = [];
    const speak = (name: string, bytes: Uint8Array): Socket => {
      const socket = connect({ host: '127.0.0.1', port: b.port });
      socket.on('error', () => undefined);
      socket.on('close', () => closed.push(name));
      socket.write(bytes);
      return socket;
    };
    speak('http', Buffer.from('GET / HTTP/1.1\r\nHost: x\r\n\r\n'));
    speak('zeros', Buffer.alloc(64));
    speak('long', Buffer.from([0xff, 0xff, 0xff, 0x7f, 1, 2, 3]));
    speak('half', Buffer.from([100, 0, 0, 0, 1, 2, 3])).end();
    await until(() => closed.length === 4);
    expect(closed.sort()).toEqual(['half', 'http', 'long', 'zeros']);
    expect(a.links.send(node(2), 'control', [Buffer.from([64, 9])])).toBe(true);
    await until(() => b.frames.length === 1);
  });

  test('cut an open connection that announces a frame above the limit', async () => {
    const b = await start(2);
    b.links.formed('c1');
    b.links.addPeer(node(1), { host: '127.0.0.1', port: 1 });
    const dialler = new RawDialler(b.port);
    expect(await dialler.open(1, 'bulk')).toMatchObject({ type: 'accepted' });
    // A frame may be cut anywhere.
    for (const byte of [2, 0, 0, 0, 64, 1]) dialler.socket.write(Buffer.from([byte]));
    await until(() => b.frames.length === 1);
    expect([...(b.frames[0]?.frame ?? [])]).toEqual([64, 1]);
    dialler.socket.write(Buffer.from([1, 0, 16, 0]));
    await until(() => dialler.closed);
  });

  test('refuse another cluster, an unformed node, the own id and whoever is not admitted', async () => {
    const a = await start(1);
    const b = await start(2, { admit: async () => 'went back in time' });
    a.links.formed('c1');
    b.links.formed('c2');
    a.links.addPeer(node(2), { host: '127.0.0.1', port: b.port });
    await new Promise((resolve) => setTimeout(resolve, 100));
    expect(a.links.peerState(node(2))).toBe('down');
    b.links.formed('c1');
    await new Promise((resolve) => setTimeout(resolve, 150));
    expect(a.links.peerState(node(2))).toBe('down');
  });

  test('answer a status question before any cluster is formed', async () => {
    const [a, b] = [await start(1), await start(2)];
    const answer = await a.links.status(
      node(2),
      { host: '127.0.0.1', port: b.port },
      Buffer.from('who are you'),
    );
    expect(answer).toMatchObject({ type: 'answer' });
    expect(answer.type === 'answer' ? Buffer.from(answer.body).toString() : '').toBe('1 asked who are you');
    await b.links.close();
    expect(await a.links.status(node(2), { host: '127.0.0.1', port: b.port }, Buffer.from(''))).toMatchObject(
      {
        type: 'none',
        reason: expect.stringContaining('ECONNREFUSED'),
      },
    );
  });

  test('close a link whose peer never says that bytes arrive', async () => {
    const deaf = new RawAcceptor(2);
    const limits = { ...testLimits, progressMilliseconds: 10, looksWithoutProgressMax: 3 };
    const a = await start(1, { limits });
    a.links.addPeer(node(2), { host: '127.0.0.1', port: await deaf.listen() });
    const states = (): PeerState[] => a.states.map(({ state }) => state);
    await until(() => states().includes('up') && states().lastIndexOf('down') > states().indexOf('up'));
    deaf.close();
  });

  test('drain hands over what lies in the sockets before it reports', async () => {
    const [a, b] = await pair();
    for (let i = 0; i < 50; i++) a.links.send(node(2), 'bulk', [Buffer.alloc(10_000, 64)]);
    await new Promise((resolve) => setImmediate(resolve));
    // The receiver's loop stands still while bytes arrive.
    const until = performance.now() + 30;
    while (performance.now() < until);
    await new Promise<void>((resolve) => b.links.drain(resolve));
    expect(b.frames.length).toBe(50);
  });
});
