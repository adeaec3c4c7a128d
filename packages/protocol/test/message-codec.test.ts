import { Buffer } from 'node:buffer';
import { expect, it } from 'vitest';
import { decodeMessage } from '../src/message-codec.ts';
import { messageType } from '../src/message-types.ts';

it.each(['1700000000123456789', '9223372036854775807', '-9223372036854775808'])(
  'reads the time stamp %s, which a producer may send, as the nearest number',
  (producerTimestampMs) => {
    const bytes = Buffer.from(messageType('Message').encode({ producerTimestampMs }).finish());
    expect(decodeMessage(bytes, 0, bytes.length).producerTimestamp).toBe(Number(producerTimestampMs));
  },
);

it('reads half a million headers without copying the list for each', () => {
  const bytes = Buffer.alloc(1_000_000, '2a00', 'hex');
  expect(decodeMessage(bytes, 0, bytes.length).headers.length).toBe(500_000);
});
