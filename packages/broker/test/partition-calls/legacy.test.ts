import { ByteWriter } from '@seriatim/bytes';
import { expect, test } from 'vitest';
import { RUN_REFUSED } from '../../src/contracts/cluster.ts';
import { REUSED_ID_ADVICE } from '../../src/contracts/ids.ts';
import { decodeAppendAnswer, encodeAppendAnswer } from '../../src/partition-calls/append-codec.ts';
import { TELL_REPLIES } from '../../src/partition-calls/replies.ts';

const STORED = 'The message will still be handled.';
const LATE = `no reply came in time. ${STORED} About its group: It waits.`;
const reason = `card: 17\r. ${STORED} Last reason: 18`;

test.each([
  [
    'GROUP_BLOCKED',
    `the group is parked: ${reason}. ${STORED}`,
    { message: `the group is parked. ${STORED}`, reason },
  ],
  ['GROUP_BLOCKED', `the subscription is paused. ${STORED}`, {}],
  ['DEADLINE', `${LATE} Last reason: ${reason}`, { message: LATE, reason }],
  ['DEADLINE', LATE, {}],
  [
    'NO_REPLY',
    'settled',
    { message: 'it is unknown whether its step was committed; settled', stepOutcome: 'unknown' },
  ],
])('%s of an earlier leader gets the fields of this release (%#)', (code, message, changes) => {
  const head = new ByteWriter(512).u8(1).string('asker').varint(1).varint(2).varint(3);
  const bytes = head.string('').string(code).string(message).varint(0).view();
  const [{ answer }] = TELL_REPLIES.request.decode(bytes, 2 as never).answers;
  expect(answer).toEqual({ reply: expect.objectContaining({ length: 0 }), code, message, ...changes });
});

test('ID_REUSED of an earlier leader gets the safe advice', () => {
  const errors = [{ run: 0, code: 'ID_REUSED', message: 'same id; use a new id for new values' }] as const;
  const rows = { status: [RUN_REFUSED], firstOffset: [0], firstSequence: [0] };
  const bytes = encodeAppendAnswer({ type: 'receipt', timestamp: 1, ...rows, errors });
  expect(decodeAppendAnswer(bytes)).toMatchObject({ errors: [{ message: `same id. ${REUSED_ID_ADVICE}` }] });
});
