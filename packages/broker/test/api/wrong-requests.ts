/** Requests by hand, right and wrong, with what the broker says to the wrong ones. */
import { status } from '@grpc/grpc-js';

// Protobuf by hand: what a library would not write.
export const field = (tag: number, bytes: Buffer | string): Buffer => {
  const content = Buffer.from(bytes);
  const length: number[] = [];
  let rest = content.length;
  for (; rest > 0x7f; rest >>>= 7) length.push((rest & 0x7f) | 0x80);
  return Buffer.concat([Buffer.from([(tag << 3) | 2, ...length, rest]), content]);
};
export const varint = (tag: number, value: number): Buffer => Buffer.from([tag << 3, value]);
export const orders = field(1, 'orders');
export const group = (name: Buffer | string): Buffer => field(3, name);
export const value = field(2, 'v');
export const message = (...parts: Buffer[]): Buffer => field(15, Buffer.concat(parts));
export const request = (...parts: Buffer[]): Buffer => Buffer.concat([orders, ...parts]);
export const cut = request(message(value, group('g')));

const INVALID = status.INVALID_ARGUMENT;
export const wrong: readonly (readonly [
  what: string,
  method: string,
  bytes: Buffer,
  code: string,
  status: status,
  text: RegExp,
])[] = [
  [
    'an unknown topic',
    'OrderedProduce',
    Buffer.concat([field(1, 'none'), message(value, group('g'))]),
    'UNKNOWN_TOPIC',
    status.NOT_FOUND,
    /"none"/,
  ],
  [
    'an unknown partition',
    'Produce',
    request(varint(2, 9), message(value)),
    'UNKNOWN_PARTITION',
    status.NOT_FOUND,
    /partition 9/,
  ],
  [
    'an empty group',
    'OrderedProduce',
    request(message(value, group(''))),
    'INVALID_GROUP',
    INVALID,
    /message 0/,
  ],
  ['no group', 'OrderedProduce', request(message(value)), 'INVALID_GROUP', INVALID, /empty/],
  [
    'an over-long group',
    'OrderedProduce',
    request(message(value, group('x'.repeat(257)))),
    'INVALID_GROUP',
    INVALID,
    /257.*256/,
  ],
  [
    'a group that is not UTF-8',
    'OrderedProduce',
    request(message(value, group(Buffer.from([0xff])))),
    'INVALID_GROUP',
    INVALID,
    /UTF-8/,
  ],
  [
    'a topic that is not UTF-8',
    'OrderedProduce',
    Buffer.concat([field(1, Buffer.from([0xc0])), message(value, group('g'))]),
    'INVALID_REQUEST',
    INVALID,
    /UTF-8/,
  ],
  [
    'a header name that is not UTF-8',
    'OrderedProduce',
    request(message(value, group('g'), field(5, field(1, Buffer.from([0xfe]))))),
    'INVALID_MESSAGE',
    INVALID,
    /UTF-8/,
  ],
  [
    'a singular field twice',
    'OrderedProduce',
    request(message(value, value, group('g'))),
    'INVALID_MESSAGE',
    INVALID,
    /value/,
  ],
  [
    'a topic twice',
    'OrderedProduce',
    Buffer.concat([orders, orders, message(value, group('g'))]),
    'INVALID_REQUEST',
    INVALID,
    /topic/,
  ],
  [
    'an unknown field',
    'OrderedProduce',
    request(message(value, group('g'), field(9, 'x'))),
    'INVALID_MESSAGE',
    INVALID,
    /9/,
  ],
  [
    'an unknown field of the request',
    'OrderedProduce',
    request(field(14, 'x'), message(value, group('g'))),
    'INVALID_REQUEST',
    INVALID,
    /14/,
  ],
  [
    'a wrong wire type',
    'OrderedProduce',
    request(message(varint(2, 1), group('g'))),
    'INVALID_MESSAGE',
    INVALID,
    /message 0/,
  ],
  [
    'a length over its message',
    'OrderedProduce',
    request(message(Buffer.from([0x12, 100, 1]), group('g'))),
    'INVALID_MESSAGE',
    INVALID,
    /over/,
  ],
  [
    'a request that stops in the middle',
    'OrderedProduce',
    cut.subarray(0, cut.length - 2),
    'INVALID_MESSAGE',
    INVALID,
    /request|message/,
  ],
  [
    'Produce with a group',
    'Produce',
    request(message(value, group('g'))),
    'GROUP_NOT_ALLOWED',
    INVALID,
    /OrderedProduce/,
  ],
  [
    'a message over the limit',
    'OrderedProduce',
    request(message(field(2, 'x'.repeat(2_001)), group('g'))),
    'MESSAGE_TOO_LARGE',
    INVALID,
    /2000/,
  ],
  [
    'a batch over the limit',
    'OrderedProduce',
    request(...Array.from({ length: 11 }, () => message(field(2, 'x'.repeat(990)), group('g')))),
    'BATCH_TOO_LARGE',
    INVALID,
    /10000/,
  ],
  [
    'a batch over the limit of gRPC',
    'OrderedProduce',
    Buffer.alloc(9 << 20),
    'BATCH_TOO_LARGE',
    INVALID,
    /8388608/,
  ],
  ['no messages', 'OrderedProduce', request(), 'INVALID_REQUEST', INVALID, /no messages/],
  [
    'a topic that exists',
    'CreateTopic',
    Buffer.concat([orders, varint(2, 1), varint(3, 1)]),
    'TOPIC_EXISTS',
    status.ALREADY_EXISTS,
    /orders/,
  ],
  [
    'a move of no groups',
    'MoveGroups',
    Buffer.concat([orders, varint(2, 1)]),
    'INVALID_REQUEST',
    INVALID,
    /0 groups.* 1 to 1000/,
  ],
  [
    'a move to an unknown partition',
    'MoveGroups',
    Buffer.concat([orders, varint(2, 9), group('g')]),
    'UNKNOWN_PARTITION',
    status.NOT_FOUND,
    /partition 9/,
  ],
  [
    'a move of a group without a route',
    'MoveGroups',
    Buffer.concat([orders, varint(2, 1), group('nobody')]),
    'UNKNOWN_GROUP',
    status.NOT_FOUND,
    /"nobody".*has no route/,
  ],
  [
    'a pin to an unknown partition',
    'PinGroup',
    Buffer.concat([orders, field(2, 'g'), varint(3, 9)]),
    'UNKNOWN_PARTITION',
    status.NOT_FOUND,
    /partition 9/,
  ],
  [
    'a pin without a group',
    'PinGroup',
    Buffer.concat([orders, varint(3, 0)]),
    'INVALID_GROUP',
    INVALID,
    /0 bytes/,
  ],
  [
    'garbage for a small request',
    'CreateTopic',
    Buffer.from([0xff, 0xff, 0xff]),
    'INVALID_REQUEST',
    INVALID,
    /CreateTopicRequest/,
  ],
  [
    'an unknown field of a small request',
    'DescribeTopic',
    Buffer.concat([orders, field(7, 'x')]),
    'INVALID_REQUEST',
    INVALID,
    /unknown field 7/,
  ],
];
