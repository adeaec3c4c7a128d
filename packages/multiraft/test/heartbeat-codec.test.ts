import { DecodeError, PartsWriter } from '@seriatim/bytes';
import type { Index, ReplicaId, Term } from '@seriatim/raft';
import { describe, expect, it } from 'vitest';
import { decodeHeartbeat, encodeHeartbeat, type NodeHeartbeat } from '../src/heartbeat-codec.ts';
import type { ShardId } from '../src/ports.ts';

const heartbeat: NodeHeartbeat = {
  sent: { process: Number.MAX_SAFE_INTEGER, sequence: 300, tick: 70_000 },
  heard: { process: 5, sequence: 2, tick: 1 },
  wantsAnswer: true,
  notices: [
    {
      type: 'ask',
      shard: 9 as ShardId,
      request: 4,
      from: 21 as ReplicaId,
      to: 22 as ReplicaId,
      term: 3 as Term,
      last: 1_000_000 as Index,
    },
    { type: 'agree', shard: 10 as ShardId, request: 5 },
    { type: 'end', shard: 11 as ShardId },
  ],
};

function encode(value: NodeHeartbeat): Uint8Array {
  return Buffer.concat(encodeHeartbeat(new PartsWriter(), value));
}

describe('the heartbeat of a node', () => {
  it('is read as it was written', () => {
    expect(decodeHeartbeat(encode(heartbeat))).toEqual(heartbeat);
    const empty = { ...heartbeat, wantsAnswer: false, notices: [] };
    expect(decodeHeartbeat(encode(empty))).toEqual(empty);
  });

  it('is refused whole when it is cut short, unless whole notices are missing', () => {
    const frame = encode(heartbeat);
    for (let length = 0; length < frame.length; length += 1) {
      try {
        const read = decodeHeartbeat(frame.subarray(0, length));
        expect(read).toEqual({ ...heartbeat, notices: heartbeat.notices.slice(0, read.notices.length) });
      } catch (error) {
        expect(error).toBeInstanceOf(DecodeError);
      }
    }
  });

  it('is refused with a notice of an unknown type, and in another version', () => {
    expect(() => decodeHeartbeat(Buffer.concat([encode(heartbeat), Buffer.from([9, 1])]))).toThrow(
      DecodeError,
    );
    const frame = encode(heartbeat);
    frame[1] = 2;
    expect(() => decodeHeartbeat(frame)).toThrow(DecodeError);
  });
});
