import { expect, it } from 'vitest';
import {
  decodeReplyCopies,
  encodeReplyCopies,
  replyIn,
} from '../../../../src/partition/state/replies/reply-command.ts';
import { hex } from '../samples.ts';

const REPLY = {
  offset: 4,
  group: 0,
  routeEpoch: 1,
  sequence: 3,
  name: Buffer.from('g'),
  value: Buffer.of(7),
};

it.each([
  { refused: false, bytes: '0400010301670107' },
  { refused: true, bytes: '040001000301670107' },
])('a reply keeps its bytes when it is carried; refused: $refused', ({ refused, bytes }) => {
  const entry = encodeReplyCopies([{ subscription: 1, replaces: 2, reply: { ...REPLY, refused } }]);
  const [{ reply }] = decodeReplyCopies(entry);
  const alone = entry.subarray(reply.start, reply.start + reply.length);
  expect(hex(alone)).toBe(bytes);
  expect(replyIn(alone, 0)).toMatchObject({ offset: 4, sequence: 3, refused });
  expect(encodeReplyCopies([{ subscription: 1, replaces: 2, reply: replyIn(alone, 0) }])).toEqual(entry);
});
