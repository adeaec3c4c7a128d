/** What clients and nodes send each other. protobufjs gives the second opinion. */
import { deepStrictEqual, ok, strictEqual } from 'node:assert';
import { isUtf8 } from 'node:buffer';
import * as protocol from '@seriatim/protocol';
import { methodOf } from '../../../packages/protocol/src/message-types.ts';
import { strictDecoder } from '../../../packages/protocol/src/strict-decode.ts';
import {
  filledMessage,
  type Plain,
  referenceDecode,
  referenceEncode,
} from '../../../packages/protocol/test/reference-codec.ts';
import { REFUSED, roundTrip, type Target, target } from './target.ts';

const { RefusalError } = protocol;
const walker = new protocol.MessageWalker();
const message = filledMessage('Message');
const sampleOf = (type: string): Buffer => referenceEncode(type, filledMessage(type));

const methods = Object.values<protocol.BrokerService[string]>(protocol.METHODS);

export const PROTOCOL_TARGETS: readonly Target[] = [
  walked('ordered-walker', 'OrderedProduceRequest', (bytes) => walker.orderedProduce(bytes), [
    { topic: 't', messages: [message] },
    { topic: 't', producerId: 1, producerEpoch: 1, stopWaiting: true },
    {
      topic: 't',
      messages: [message],
      timers: [{ group: 'aü', name: 'n', afterMs: 5, message: { value: Buffer.of(1) } }],
    },
    { topic: 't', messages: [message, { messageGroup: 'b' }], runLengths: [1, 1], runIds: ['idü', ''] },
    {
      ...filledMessage('OrderedProduceRequest'),
      runLengths: [2],
      runParts: [0],
      stopWaiting: false,
      partLengths: [],
      partIds: [],
      timers: [{ group: 'aü', name: 'n', cancel: true }],
      messages: [message, { messageGroup: 'aü' }],
    },
    {
      topic: 't',
      producerId: 1,
      producerEpoch: 1,
      messages: [message, message],
      runLengths: [2],
      runSequences: [1],
      runParts: [2],
      partLengths: [1, 1],
      partIds: ['idü', ''],
    },
  ]),
  walked('plain-walker', 'ProduceRequest', (bytes) => walker.produce(bytes), [
    { topic: 't', partition: 3, messages: [{ ...message, messageGroup: null }, {}] },
  ]),
  {
    name: 'consume-request',
    samples: [
      { open: filledMessage('ConsumeOpen') },
      {
        ...filledMessage('ConsumeRequest'),
        open: null,
        settleKinds: [protocol.SETTLEMENT_KIND_NACK],
        steps: [],
      },
      {
        ...filledMessage('ConsumeRequest'),
        open: null,
        settleKinds: [protocol.SETTLEMENT_KIND_ACK],
        settleMilliseconds: [0],
        settleReasons: [],
      },
    ].map((fields) => referenceEncode('ConsumeRequest', fields)),
    refusal: RefusalError,
    decode: protocol.decodeConsumeRequest,
    check: (request, bytes) =>
      deepStrictEqual(
        { ...request, steps: request.steps.map(plainStep) },
        referenceDecode('ConsumeRequest', bytes),
      ),
  },
  roundTrip('produce-call', RefusalError, protocol.decodeProduceCall, protocol.encodeProduceCall, [
    { call: 300, timeoutMs: 5_000, request: Buffer.from('request') },
  ]),
  roundTrip('produce-reply', RangeError, protocol.decodeProduceReply, protocol.encodeProduceReply, [
    { call: 300, answer: Buffer.from('response') },
    { call: 1, answer: new RefusalError('NOT_LEADER', 'no', { leaderAddress: 'a:1' }) },
  ]),
  small('request'),
  // These are protobufjs's own decoders. grpc-js turns each of their errors into a status.
  { ...small('response'), refusal: Error },
  response('ordered-produce-response', 'OrderedProduceResponse', protocol.decodeOrderedProduceResponse),
  response('produce-response', 'ProduceResponse', protocol.decodeProduceResponse),
  response('fetch-response', 'FetchResponse', (bytes) => withMessages(protocol.decodeFetchResponse(bytes))),
  response('consume-response', 'ConsumeResponse', (bytes) =>
    withMessages(protocol.decodeConsumeResponse(bytes)),
  ),
  response('stored-message', 'Message', (bytes) => messageAt(bytes, 0, bytes.length)),
];

/** Our decoder keeps the messages of a step as bytes. */
function plainStep({ effects, ...step }: protocol.Step) {
  const plain = (one: { message: Buffer | null }) => ({
    ...one,
    message: one.message && referenceDecode('Message', one.message),
  });
  if (effects === null) return { ...step, effects };
  const { state, emits, timers, replies } = effects;
  return {
    ...step,
    effects: {
      ...effects,
      state: Buffer.from(state),
      emits: emits.map(plain),
      timers: timers.map(plain),
      replies: replies.map((reply) => ({ ...reply, value: Buffer.from(reply.value) })),
    },
  };
}

function walked(
  name: string,
  type: string,
  decode: (bytes: Buffer) => protocol.WalkedMessages,
  samples: readonly Plain[],
): Target {
  return target({
    name,
    samples: samples.map((fields) => referenceEncode(type, fields)),
    refusal: protocol.WalkError,
    decode,
    check({ buffer, count, starts, ends, groupStarts, groupEnds, timerPlaces = [], ...fields }, bytes) {
      ok(
        timerPlaces.every((place) => place >= 0 && place <= count),
        'a timer has no place',
      );
      // A consumer must be able to read each message that the broker stores.
      const messages = Array.from({ length: count }, (_, row) => {
        const stored = protocol.decodeFetchResponse(buffer.subarray(starts[row], ends[row]));
        const [read] = withMessages(stored).messages;
        const group = buffer.subarray(groupStarts[row], groupEnds[row]);
        ok(isUtf8(group), 'the group is not UTF-8');
        strictEqual(read?.messageGroup, group.toString());
        return read;
      });
      if ('timers' in fields) {
        const changes = (fields.timers ?? []) as readonly protocol.TimerChange[];
        fields.timers = changes.map((one) => ({
          // The walker refuses this field, which only a step may set.
          shared: false,
          ...one,
          message: one.message && referenceDecode('Message', one.message),
        }));
      }
      if ('runAgesMs' in fields) fields.runAgesMs ??= [];
      if ('waitMs' in fields) fields.waitMs ??= 0;
      if ('stopWaiting' in fields) fields.stopWaiting ??= false;
      if ('guard' in fields) {
        const guard = fields.guard as protocol.WalkedOrderedProduce['guard'];
        delete fields.guard;
        Object.assign(fields, { guardProducerId: guard?.producerId ?? 0, guardEpoch: guard?.epoch ?? 0 });
      }
      if ('runIdBounds' in fields) {
        const bounds = (fields.runIdBounds ?? []) as readonly number[];
        const runIds = Array.from({ length: bounds.length / 2 }, (_, run) =>
          buffer.subarray(bounds[2 * run], bounds[2 * run + 1]),
        );
        ok(runIds.every(isUtf8), 'an id is not UTF-8');
        delete fields.runIdBounds;
        Object.assign(fields, { runIds: runIds.map(String) });
      }
      if ('parts' in fields) {
        const parts = fields.parts as protocol.WalkedOrderedProduce['parts'];
        const { counts = [], lengths = [], idBounds = [] } = parts ?? {};
        const partIds = lengths.map((_, part) => buffer.subarray(idBounds[2 * part], idBounds[2 * part + 1]));
        ok(partIds.every(isUtf8), 'the id of a part is not UTF-8');
        delete fields.parts;
        Object.assign(fields, { runParts: counts, partLengths: lengths, partIds: partIds.map(String) });
      }
      deepStrictEqual({ ...fields, messages }, referenceDecode(type, bytes));
    },
  });
}

/** One side of all methods that don't keep their bytes. An input's first byte picks the method. */
function small(side: 'request' | 'response'): Target {
  const decoders = methods.flatMap((method) => {
    const [, service = '', name = ''] = method.path.split('/');
    const type = methodOf(service, name)[`${side}Type`];
    const decode: (bytes: Buffer) => unknown = method[`${side}Deserialize`];
    return Buffer.isBuffer(decode(Buffer.alloc(0))) ? [] : [{ type, decode, compare: lenientCheck(type) }];
  });
  const chosen = (bytes: Buffer) => decoders[(bytes[0] ?? 0) % decoders.length] as (typeof decoders)[number];
  return {
    name: `small-${side}s`,
    samples: decoders.map(({ type }, index) => Buffer.concat([Buffer.of(index), sampleOf(type)])),
    decode(bytes) {
      const value = chosen(bytes).decode(bytes.subarray(1));
      return value instanceof RefusalError ? REFUSED : value;
    },
    check(value, bytes) {
      const { type, compare } = chosen(bytes);
      if (side === 'response') compare(value, bytes.subarray(1));
      else deepStrictEqual(value, referenceDecode(type, bytes.subarray(1)));
    },
  };
}

function response(name: string, type: string, decode: (bytes: Buffer) => unknown): Target {
  return { name, samples: [sampleOf(type)], refusal: RangeError, decode, check: lenientCheck(type) };
}

/**
 * Compares only well-formed responses. Our decoders skip a field of the wrong wire type, whereas
 * protobufjs reads it as the declared type.
 */
function lenientCheck(type: string): (value: unknown, bytes: Buffer) => void {
  const requireWellFormed = strictDecoder(type, () => null);
  return (value, bytes) => {
    try {
      requireWellFormed(bytes);
    } catch {
      return;
    }
    deepStrictEqual(value, referenceDecode(type, bytes));
  };
}

function withMessages({ bytes, messageStarts, messageEnds, ...fields }: protocol.StoredMessages) {
  return {
    ...fields,
    messages: messageStarts.map((start, row) => messageAt(bytes, start, messageEnds[row] ?? 0)),
  };
}

function messageAt(bytes: Buffer, start: number, end: number) {
  const { key, value, headers, group, producerTimestamp } = protocol.decodeMessage(bytes, start, end);
  return { key, value, headers, messageGroup: group, producerTimestampMs: producerTimestamp };
}
