import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { promises as dns } from 'node:dns';
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { constants, createServer as createHttp2Server, type ServerHttp2Stream } from 'node:http2';
import { type AddressInfo, connect, createServer, type Server, Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { grpcTransport } from '../../../src/connection/grpc-transport.ts';
import type { BrokerConnection } from '../../../src/contracts/ports.ts';
import { FakeBroker } from '../../support/fake-broker.ts';
import { serveFake } from '../../support/fake-server.ts';

const ends: (() => unknown)[] = [];
afterEach(() => {
  for (const end of ends.splice(0)) end();
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

async function listen(server: Server, host = '127.0.0.1', port = 0): Promise<number> {
  server.on('connection', (socket: Socket) => {
    // The client resets a connection that it gives up.
    socket.on('error', () => {});
    ends.push(() => socket.destroy());
  });
  await once(server.listen(port, host), 'listening');
  ends.push(() => server.close());
  return (server.address() as AddressInfo).port;
}

async function fakeNode() {
  const broker = new FakeBroker(['n:1']);
  const { port, server } = await serveFake(broker, 0);
  ends.push(() => server.forceShutdown());
  return { broker, port };
}

function open(address: string, transport = grpcTransport({})): BrokerConnection {
  const connection = transport.connect(address);
  ends.push(() => connection.close());
  return connection;
}

/** An HTTP/2 frame that adds one byte to the window of the connection. */
const WINDOW_UPDATE = Buffer.from('00000408000000000000000001', 'hex');

/**
 * Forwards to `port`. `freeze` stops all bytes of the open sockets, and closes nothing. `freezeAll`
 * also stops those of later sockets, until `thaw`. `sendLateFrame` writes to the client, as if a
 * frame had still been on its way.
 */
function forwarder(port: number) {
  const sockets: Socket[] = [];
  let forwards = true;
  const server = createServer((near) => {
    if (!forwards) return;
    const far = connect(port, '127.0.0.1').on('error', () => {});
    near
      .on('close', () => far.destroy())
      .pipe(far)
      .pipe(near);
    sockets.push(near, far);
  });
  const freeze = (): void => {
    for (const socket of sockets) socket.unpipe();
  };
  const freezeAll = (): void => {
    forwards = false;
    freeze();
  };
  const thaw = (): void => {
    forwards = true;
  };
  const sendLateFrame = (): void => {
    const nears = sockets.filter((_, index) => index % 2 === 0);
    for (const near of nears) near.write(WINDOW_UPDATE);
  };
  return { server, freeze, freezeAll, thaw, sendLateFrame };
}

const outcomeOf = (connection: BrokerConnection, timeout = 60_000): Promise<unknown> =>
  connection.call('ListTopics', {}, timeout).then(
    () => 'ok',
    ({ code, outcome }) => `${code} ${outcome}`,
  );

describe('a connection', () => {
  it('resets the socket of a silent node, so that no queued request leaves later', async () => {
    const { server, freeze } = forwarder((await fakeNode()).port);
    const accepted = once(server, 'connection');
    const connection = open(`127.0.0.1:${await listen(server)}`);
    expect(await outcomeOf(connection)).toBe('ok');
    const [near] = await accepted;
    freeze();
    const end = once(near.resume(), 'close').catch(({ code }) => code);
    expect(await outcomeOf(connection)).toBe('PEER_UNREACHABLE unknown');
    expect(await end).toBe('ECONNRESET');
  });

  it('ends its attempt to connect when it is closed, so that the process can end', async () => {
    const connection = open(`127.0.0.1:${await listen(createServer())}`);
    const state = await new Promise((resolve) => {
      const onSocket = (message: unknown): void => {
        const { socket } = message as { socket: Socket };
        queueMicrotask(() => {
          const { connecting } = socket;
          connection.close();
          resolve({ connecting, destroyed: socket.destroyed });
        });
      };
      subscribe('net.client.socket', onSocket);
      ends.push(() => unsubscribe('net.client.socket', onSocket));
      connection.ready();
    });
    expect(state).toEqual({ connecting: true, destroyed: true });
  });

  it('leaves no socket open if it is closed just before its attempt to connect', async () => {
    const address = `127.0.0.1:${await listen(createServer())}`;
    const sockets: Socket[] = [];
    const onSocket = (message: unknown): void => void sockets.push((message as { socket: Socket }).socket);
    subscribe('net.client.socket', onSocket);
    ends.push(() => unsubscribe('net.client.socket', onSocket));
    const connection = open(address);
    connection.ready();
    await new Promise((resolve) => process.nextTick(resolve));
    connection.close();
    for (let turn = 0; turn < 5; turn++) await new Promise((resolve) => setImmediate(resolve));
    expect(sockets.filter(({ destroyed }) => !destroyed)).toHaveLength(0);
  });

  it('gives a silent node up long before the deadline of its call', async () => {
    const { server, freeze } = forwarder((await fakeNode()).port);
    const connection = open(`127.0.0.1:${await listen(server)}`);
    await expect.poll(() => outcomeOf(connection)).toBe('ok');
    freeze();
    expect(await outcomeOf(connection, 600_000)).toBe('PEER_UNREACHABLE unknown');
  });

  it('gives a silent node up although each call is short', async () => {
    const { server, freeze } = forwarder((await fakeNode()).port);
    const connection = open(`127.0.0.1:${await listen(server)}`);
    await expect.poll(() => outcomeOf(connection)).toBe('ok');
    freeze();
    await expect.poll(() => outcomeOf(connection, 300), { timeout: 20_000 }).toBe('ok');
  });

  it('gives a silent node up whose name has a second address that never answered', async () => {
    const { server, freeze } = forwarder((await fakeNode()).port);
    const slow = createServer(
      (socket) => void once(silent, 'connection').then(() => server.emit('connection', socket)),
    );
    const silent = createServer();
    const port = await listen(slow);
    await listen(silent, '127.0.0.2', port);
    const addresses = ['127.0.0.1', '127.0.0.2'].map((address) => ({ address, family: 4 }));
    vi.spyOn(dns, 'lookup').mockResolvedValue(addresses as never);
    for (const name of ['grpc_proxy', 'https_proxy', 'http_proxy']) vi.stubEnv(name, '');
    const connection = open(`node.test:${port}`);
    await expect.poll(() => outcomeOf(connection)).toBe('ok');
    freeze();
    expect(await outcomeOf(connection, 600_000)).toBe('PEER_UNREACHABLE unknown');
  });

  it('gets an answer over a link whose pauses are longer than its first limit', async () => {
    const { port } = await fakeNode();
    const pausing = createServer((near) => {
      const far = connect(port, '127.0.0.1').on('error', () => {});
      near
        .on('close', () => far.destroy())
        .pipe(far)
        .pipe(near);
      near.on('data', (bytes) => {
        if (bytes.length < 10_000 || far.isPaused()) return;
        far.unpipe().pause();
        setTimeout(() => far.pipe(near), 1_800);
      });
    });
    const connection = open(`127.0.0.1:${await listen(pausing)}`);
    const ask = () =>
      connection
        .call('GetRoute', { topic: 'x'.repeat(12_000), group: 'g' }, 60_000)
        .catch(({ code }) => code);
    await expect.poll(ask, { timeout: 30_000 }).toBe('UNKNOWN_TOPIC');
  });

  it('keeps a call whose node answers pings, also after this process stood still', async () => {
    const { broker, port } = await fakeNode();
    const connection = open(`127.0.0.1:${port}`);
    await expect.poll(() => outcomeOf(connection)).toBe('ok');
    broker.stalled = true;
    const outcome = outcomeOf(connection, 4_000);
    await new Promise((resolve) => setTimeout(resolve, 300));
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_800);
    expect(await outcome).toBe('DEADLINE unknown');
  });

  it.each(['refuses connections', 'is silent'])('follows a name whose old address %s', async (how) => {
    const port = await listen(forwarder((await fakeNode()).port).server);
    if (how === 'is silent') await listen(createServer(), '127.0.0.2', port);
    let address = '127.0.0.2';
    vi.spyOn(dns, 'lookup').mockImplementation(async () => [{ address, family: 4 }] as never);
    for (const name of ['grpc_proxy', 'https_proxy', 'http_proxy']) vi.stubEnv(name, '');
    const connection = open(`node.test:${port}`);
    expect(await outcomeOf(connection)).toBe('PEER_UNREACHABLE not-applied');
    address = '127.0.0.1';
    await expect.poll(() => outcomeOf(connection), { timeout: 20_000 }).toBe('ok');
  });

  it('looks a name up again that led to another cluster', async () => {
    const [own, other] = [await fakeNode(), await fakeNode()];
    vi.spyOn(other.broker, 'describe').mockReturnValue({ ...own.broker.describe(), clusterId: 'other' });
    const port = await listen(forwarder(own.port).server);
    await listen(forwarder(other.port).server, '127.0.0.2', port);
    let address = '127.0.0.2';
    vi.spyOn(dns, 'lookup').mockImplementation(async () => [{ address, family: 4 }] as never);
    for (const name of ['grpc_proxy', 'https_proxy', 'http_proxy']) vi.stubEnv(name, '');
    const expected = { id: own.broker.describe().clusterId, confirmed: () => {}, refused: () => {} };
    const connection = grpcTransport({}).connect(`node.test:${port}`, expected);
    ends.push(() => connection.close());
    await expect.poll(() => outcomeOf(connection)).toBe('WRONG_CLUSTER not-applied');
    address = '127.0.0.1';
    await expect.poll(() => outcomeOf(connection)).toBe('ok');
  });

  it('uses the proxy of the environment only for other machines', async () => {
    const asked: unknown[] = [];
    const proxy = createHttpServer().on('connect', ({ url }, socket) => {
      asked.push(url);
      socket.end('HTTP/1.1 403 Forbidden\r\n\r\n');
    });
    vi.stubEnv('grpc_proxy', `http://127.0.0.1:${await listen(proxy)}`);
    for (const name of ['no_grpc_proxy', 'no_proxy']) vi.stubEnv(name, '');
    const { port } = await fakeNode();
    for (const host of ['127.0.0.1', 'localhost', 'ipv4:127.0.0.1', '127.1']) {
      const connection = open(`${host}:${port}`);
      await expect.poll(() => outcomeOf(connection)).toBe('ok');
    }
    expect(asked).toEqual([]);
    await outcomeOf(open('node.test:7101'));
    await expect.poll(() => asked).toContain('node.test:7101');
  });
});

async function twoAddresses() {
  const { port } = await fakeNode();
  const [own, other] = [forwarder(port), forwarder(port)];
  const transport = grpcTransport({});
  const connection = open(`127.0.0.1:${await listen(own.server)}`, transport);
  const toOther = open(`127.0.0.1:${await listen(other.server)}`, transport);
  return { own, other, connection, toOther };
}

describe('a connection after a long pause', () => {
  async function outcomeOfNextPause(
    pausing: 'link' | 'node' | 'only address',
    milliseconds: number,
  ): Promise<unknown> {
    const { own, other, connection, toOther } = await twoAddresses();
    await expect.poll(() => outcomeOf(connection)).toBe('ok');
    if (pausing === 'only address') toOther.close();
    else await expect.poll(() => outcomeOf(toOther)).toBe('ok');
    own.freezeAll();
    if (pausing !== 'node') other.freezeAll();
    for (const { thaw } of [own, other]) setTimeout(thaw, milliseconds);
    expect(await outcomeOf(connection)).toBe('PEER_UNREACHABLE unknown');
    await expect.poll(() => outcomeOf(connection), { timeout: 30_000 }).toBe('ok');
    own.freeze();
    return outcomeOf(connection, 4_000);
  }

  it('waits through the next one only if the link paused, and the highest limit is enough', async () => {
    const [link, node, onlyAddress, outage] = await Promise.all([
      outcomeOfNextPause('link', 4_000),
      outcomeOfNextPause('node', 4_000),
      outcomeOfNextPause('only address', 4_000),
      outcomeOfNextPause('link', 11_000),
    ]);
    expect({ link, node, onlyAddress, outage }).toEqual({
      link: 'DEADLINE unknown',
      node: 'PEER_UNREACHABLE unknown',
      onlyAddress: 'PEER_UNREACHABLE unknown',
      outage: 'PEER_UNREACHABLE unknown',
    });
  }, 60_000);

  it('only doubles its limit at its only address, if no socket could connect', async () => {
    const { server, freeze } = forwarder((await fakeNode()).port);
    const connection = open(`127.0.0.1:${await listen(server)}`);
    await expect.poll(() => outcomeOf(connection)).toBe('ok');
    const pause = sleep(4_000);
    const { connect } = Socket.prototype;
    vi.spyOn(Socket.prototype, 'connect').mockImplementation(function (this: Socket, ...given) {
      void pause.then(() => this.destroyed || connect.apply(this, given));
      return this;
    });
    freeze();
    expect(await outcomeOf(connection)).toBe('PEER_UNREACHABLE unknown');
    await expect.poll(() => outcomeOf(connection), { timeout: 20_000 }).toBe('ok');
    freeze();
    const outcomes = await Promise.all([outcomeOf(connection, 2_000), outcomeOf(connection, 8_000)]);
    expect(outcomes).toEqual(['DEADLINE unknown', 'PEER_UNREACHABLE unknown']);
  }, 60_000);
});

describe('a connection that false alarms have made patient', () => {
  async function afterFalseAlarms() {
    const { own, other, connection, toOther } = await twoAddresses();
    const raiseFalseAlarms = async (count: number): Promise<void> => {
      for (let alarm = 0; alarm < count; alarm++) {
        await expect.poll(() => outcomeOf(connection)).toBe('ok');
        own.freeze();
        expect(await outcomeOf(connection)).toBe('PEER_UNREACHABLE unknown');
      }
      await expect.poll(() => outcomeOf(connection)).toBe('ok');
    };
    await raiseFalseAlarms(3);
    return { own, other, connection, toOther, raiseFalseAlarms };
  }

  it('gives a frozen node up if another node answers', async () => {
    const { own, connection } = await afterFalseAlarms();
    own.freezeAll();
    expect(await outcomeOf(connection, 8_000)).toBe('PEER_UNREACHABLE unknown');
  });

  const upload = (connection: BrokerConnection, timeout: number, bytes = 50_000): Promise<unknown> =>
    connection.call('GetRoute', { topic: 'x'.repeat(bytes), group: 'g' }, timeout).catch(({ code }) => code);

  /** The last false alarms raise the limit to 9.6 s. So only a cut ends a call before that. */
  async function afterThreeCutUploads() {
    const patient = await afterFalseAlarms();
    const { own, connection, raiseFalseAlarms } = patient;
    const stalledUpload = async (timeout: number): Promise<unknown> => {
      own.freezeAll();
      const outcome = upload(connection, timeout);
      await sleep(300);
      own.sendLateFrame();
      return outcome.finally(own.thaw);
    };
    for (let cut = 0; cut < 3; cut++) {
      expect(await stalledUpload(60_000)).toBe('PEER_UNREACHABLE');
      await raiseFalseAlarms(cut < 2 ? 2 : 3);
    }
    return { ...patient, stalledUpload };
  }

  it('cuts an upload only three times, because the upload itself may be the cause', async () => {
    const { stalledUpload } = await afterThreeCutUploads();
    const outcome = stalledUpload(5_500);
    await sleep(4_000);
    // The two minutes since the last cut end while the upload waits.
    const now = performance.now.bind(performance);
    vi.spyOn(performance, 'now').mockImplementation(() => now() + 120_000);
    expect(await outcome).toBe('DEADLINE');
  }, 120_000);

  it('cuts an upload again after the link has carried one of that size', async () => {
    const outcomeAfterUpload = async (arrivedBytes: number, stalledBytes: number): Promise<unknown> => {
      const { own, connection } = await afterThreeCutUploads();
      expect(await upload(connection, 60_000, arrivedBytes)).toBe('UNKNOWN_TOPIC');
      await sleep(1_500);
      own.freezeAll();
      return upload(connection, 8_000, stalledBytes);
    };
    const [larger, smaller, noUpload] = await Promise.all([
      outcomeAfterUpload(60_000, 50_000),
      outcomeAfterUpload(40_000, 50_000),
      outcomeAfterUpload(40_000, 10),
    ]);
    expect({ larger, smaller, noUpload }).toEqual({
      larger: 'PEER_UNREACHABLE',
      smaller: 'DEADLINE',
      noUpload: 'PEER_UNREACHABLE',
    });
  }, 120_000);

  it('waits if no node answers, or if its node answers on a new socket', async () => {
    const [cutOff, stalled] = await Promise.all([afterFalseAlarms(), afterFalseAlarms()]);
    cutOff.own.freezeAll();
    cutOff.other.freezeAll();
    stalled.own.freeze();
    const outcomes = [cutOff, stalled].map(({ connection }) => outcomeOf(connection, 3_000));
    expect(await Promise.all(outcomes)).toEqual(['DEADLINE unknown', 'DEADLINE unknown']);
  });

  it('does not ask an address whose connection is closed', async () => {
    const { own, other, connection, toOther } = await afterFalseAlarms();
    toOther.close();
    const onConnection = vi.fn();
    other.server.on('connection', onConnection);
    own.freezeAll();
    expect(await outcomeOf(connection, 2_000)).toBe('DEADLINE unknown');
    expect(onConnection).not.toHaveBeenCalled();
  });
});

describe('an answer that no node wrote', () => {
  const http = (status: number) => (stream: ServerHttp2Stream) => {
    stream.respond({ ':status': status, 'content-type': 'text/plain' }, { endStream: true });
  };
  const reset = (code: number) => (stream: ServerHttp2Stream) => stream.close(code);

  it.each([
    ['ENHANCE_YOUR_CALM', reset(constants.NGHTTP2_ENHANCE_YOUR_CALM), 'OVERLOADED'],
    ['REFUSED_STREAM', reset(constants.NGHTTP2_REFUSED_STREAM), 'PEER_UNREACHABLE'],
    ['400', http(400), 'PEER_UNREACHABLE'],
    ['401', http(401), 'UNAUTHENTICATED'],
    ['403', http(403), 'PERMISSION_DENIED'],
    ['404', http(404), 'PEER_UNREACHABLE'],
    ['413', http(413), 'PEER_UNREACHABLE'],
    ['502', http(502), 'PEER_UNREACHABLE'],
  ])('has an unknown outcome: %s', async (_name, answer, code) => {
    const proxy = createHttp2Server().on('stream', (stream) => answer(stream.on('error', () => {})));
    const connection = open(`127.0.0.1:${await listen(proxy)}`);
    await expect.poll(() => connection.ready()).toBe(true);
    for (const bytes of [100, 100_000]) {
      const sent = connection.orderedProduce(Buffer.alloc(bytes), 60_000);
      await expect(sent).rejects.toMatchObject({ code, outcome: 'unknown' });
    }
  });

  it('is not applied if the request was too large to be sent', async () => {
    const connection = open(`127.0.0.1:${(await fakeNode()).port}`);
    await expect.poll(() => connection.ready()).toBe(true);
    const sent = connection.orderedProduce(Buffer.alloc(40_000_000), 60_000);
    await expect(sent).rejects.toMatchObject({ code: 'BATCH_TOO_LARGE', outcome: 'not-applied' });
  });
});
