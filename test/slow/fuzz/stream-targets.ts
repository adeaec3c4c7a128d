/** Readers of chunked streams. Each must agree with a plain loop over the whole stream. */
import { deepStrictEqual, strictEqual } from 'node:assert';
import { FrameReader, framed } from '../../../packages/broker/src/peer/frame-reader.ts';
import { MessageBytes } from '../../../packages/broker/src/server/arriving-requests.ts';
import { REFUSED, type Target } from './target.ts';

const FRAME_BYTES_MAX = 300;

export const STREAM_TARGETS: readonly Target[] = [
  {
    name: 'frame-reader',
    samples: [Buffer.concat(['a', 'a longer frame', 'end'].map((text) => framed(Buffer.from(text))))],
    decode(bytes) {
      const frames: Uint8Array[] = [];
      const reader = new FrameReader(FRAME_BYTES_MAX, (frame) => frames.push(frame));
      const isBroken = chunksOf(bytes).some((chunk) => reader.push(chunk) !== null);
      deepStrictEqual({ frames, isBroken }, framesOf(bytes));
      return isBroken ? REFUSED : frames;
    },
  },
  {
    name: 'message-bytes',
    samples: [Buffer.from('000000000301020300000000000100000006010203040506', 'hex')],
    decode(bytes) {
      const message = new MessageBytes();
      let start = 0;
      let arrived = 0;
      for (const chunk of chunksOf(bytes)) {
        const before = start;
        arrived += chunk.length;
        while (start + 5 <= arrived && start + 5 + bytes.readUInt32BE(start + 1) <= arrived) {
          start += 5 + bytes.readUInt32BE(start + 1);
        }
        strictEqual(message.push(chunk), start > before);
        strictEqual(message.bytes, arrived - start);
      }
      return message.bytes === 0 ? start : REFUSED;
    },
  },
];

/** The content decides where the chunks end, so an input is always cut in the same way. */
function chunksOf(bytes: Buffer): Buffer[] {
  const sum = bytes.reduce((total, byte) => total + byte, 0);
  const chunks: Buffer[] = [];
  for (let at = 0; at < bytes.length; ) {
    const length = 1 + ((sum + chunks.length * 7) % 23);
    chunks.push(bytes.subarray(at, at + length));
    at += length;
  }
  return chunks;
}

function framesOf(bytes: Buffer): { frames: Buffer[]; isBroken: boolean } {
  const frames: Buffer[] = [];
  for (let at = 0; at + 4 <= bytes.length; ) {
    const length = bytes.readUInt32LE(at);
    if (length === 0 || length > FRAME_BYTES_MAX) return { frames, isBroken: true };
    at += 4 + length;
    if (at <= bytes.length) frames.push(bytes.subarray(at - length, at));
  }
  return { frames, isBroken: false };
}
