import { EventEmitter } from 'node:events';
import type { ClientDuplexStream } from '@grpc/grpc-js';
import { RefusalError } from '@seriatim/protocol';
import { describe, expect, it, vi } from 'vitest';
import { GrpcConsumeCall } from '../../src/connection/consume-call.ts';
import { OPENINGS_MAX, StreamOpenings } from '../../src/connection/stream-openings.ts';

class FakeCall extends EventEmitter {
  write(): void {}
  cancel(): void {}
}

function setUp(count: number) {
  const openings = new StreamOpenings();
  const connection = { closed: false };
  const ends: (RefusalError | null)[] = [];
  const streams: FakeCall[] = [];
  const calls = Array.from(
    { length: count },
    () =>
      new GrpcConsumeCall({
        listener: { response: () => {}, ended: (error) => ends.push(error) },
        connected: () =>
          connection.closed
            ? Promise.reject(new RefusalError('PEER_UNREACHABLE', 'closed'))
            : Promise.resolve(),
        openings,
        open: () => {
          if (connection.closed) throw new Error('Channel has been shut down');
          const stream = new FakeCall();
          streams.push(stream);
          return stream as unknown as ClientDuplexStream<Buffer, Buffer>;
        },
        translate: () => new RefusalError('INTERNAL', 'broken'),
        onEnd: () => {},
      }),
  );
  return { streams, calls, connection, ends };
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

describe('the streams of a connection', () => {
  it('are opened a few at a time: the next one when one is answered, ends, or is given up', async () => {
    const { streams, calls } = setUp(OPENINGS_MAX * 2);
    await turn();
    expect(streams).toHaveLength(OPENINGS_MAX);
    streams[0]?.emit('data', Buffer.alloc(0));
    streams[0]?.emit('data', Buffer.alloc(0));
    await turn();
    expect(streams).toHaveLength(OPENINGS_MAX + 1);
    streams[1]?.emit('error', new Error('broken'));
    streams[1]?.emit('status', { code: 14 });
    calls[2]?.cancel();
    // One that still waits for its turn takes none.
    calls.at(-1)?.cancel();
    await turn();
    expect(streams).toHaveLength(OPENINGS_MAX + 3);
    for (const stream of [...streams]) stream.emit('data', Buffer.alloc(0));
    await turn();
    expect(streams).toHaveLength(OPENINGS_MAX * 2 - 1);
  });

  it('end when the connection is closed before it is their turn', async () => {
    const { streams, connection, ends } = setUp(OPENINGS_MAX + 2);
    await turn();
    connection.closed = true;
    streams[0]?.emit('data', Buffer.alloc(0));
    await turn();
    expect(ends.map((error) => error?.code)).toEqual(['PEER_UNREACHABLE', 'PEER_UNREACHABLE']);
  });

  it('do not wait for one that is never answered', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    try {
      const { streams } = setUp(OPENINGS_MAX + 1);
      await turn();
      expect(streams).toHaveLength(OPENINGS_MAX);
      vi.advanceTimersByTime(1_000);
      await turn();
      expect(streams).toHaveLength(OPENINGS_MAX + 1);
    } finally {
      vi.useRealTimers();
    }
  });
});
