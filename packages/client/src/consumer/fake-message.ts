import {
  decodeConsumeResponse,
  encodeConsumeResponse,
  encodeGroupField,
  encodeMessage,
  type MessageContent,
  messageSize,
  TIMER_DUE_HEADER,
  TIMER_HEADER,
  WireWriter,
} from '@seriatim/protocol';
import { accepting, fields, nested, optional, wholeNumber } from '../contracts/arguments.ts';
import type { ConsumedMessage } from '../contracts/consumed-message.ts';
import type { OrderedMessage } from '../contracts/message.ts';
import { type MessageInput, readMessages } from '../contracts/message-input.ts';
import type { Identified } from '../contracts/record.ts';
import { CreditAccount } from './credit.ts';
import { DeliveredMessage, DeliveredRun } from './delivery.ts';
import { Lease } from './lease.ts';

/** The content of a fake message, and what a broker would add. */
export interface FakeMessage extends OrderedMessage {
  /**
   * The timer that sent it.
   * @defaultValue none
   */
  readonly timer?: ConsumedMessage['timer'];
  /** @defaultValue `test` */
  readonly topic?: string | undefined;
  /** @defaultValue 0 */
  readonly partition?: number | undefined;
  /** @defaultValue 0 */
  readonly offset?: number | undefined;
  /** @defaultValue 1 */
  readonly sequence?: number | undefined;
  /** @defaultValue 1 */
  readonly attempt?: number | undefined;
  /**
   * The broker's time stamp, milliseconds since 1970-01-01 UTC.
   * @defaultValue now
   */
  readonly timestamp?: number | undefined;
}

const name = accepting<string>('a name', (value) => typeof value === 'string' && value !== '');
const number = optional(wholeNumber());
const PLACE = fields<Omit<FakeMessage, keyof MessageContent>>(
  {
    group: name,
    topic: optional(name),
    partition: number,
    offset: number,
    sequence: number,
    attempt: number,
    timestamp: number,
    timer: optional(nested<{ name: string; due: number }>({ name, due: wholeNumber() })),
  },
  ['key', 'value', 'headers', 'producerTimestamp'],
);

/**
 * Makes a message without a broker, to test a handler. It behaves as a delivered one: it can be
 * settled once, and `settled` then says so.
 *
 * @example
 * ```ts
 * await bill(fakeMessage({ group: 'order-17', value: 'paid' }));
 * ```
 */
export function fakeMessage(given: FakeMessage): Identified<ConsumedMessage> {
  const {
    topic = 'test',
    partition = 0,
    offset = 0,
    sequence = 1,
    attempt = 1,
    ...rest
  } = PLACE(given, 'message');
  const { group, timer, timestamp = Date.now() } = rest;
  const { key, value, headers: own, producerTimestamp } = given;
  const content = readMessages(
    [{ group, key, value, headers: own, producerTimestamp }],
    {},
  )[0] as MessageInput;
  const headers = [...(content.headers ?? [])];
  if (timer)
    headers.push(
      { name: TIMER_HEADER, value: timer.name },
      { name: TIMER_DUE_HEADER, value: `${timer.due}` },
    );
  const message = { ...content, headers };
  const groupField = encodeGroupField(group);
  const writer = new WireWriter(64);
  encodeMessage(writer, message, groupField, messageSize(message, groupField.length));
  const columns = {
    partition,
    runLengths: [1],
    runOffsets: [offset],
    runSequences: [sequence],
    runRouteEpochs: [1],
    runTimestampsMs: [timestamp],
    runAttempts: [attempt],
    runTokenCounters: [1],
    suspectRuns: [],
    tokenEpoch: 1,
    leaseMilliseconds: 0,
    settledRows: 0,
    refusedRows: [],
    refusedCodes: [],
    events: [],
  };
  const response = decodeConsumeResponse(encodeConsumeResponse(columns, [writer.take()]));
  const lease = new Lease(topic, partition, group, 1, sequence, () => {});
  const account = new CreditAccount({ demand: { messages: 1 }, bytes: 1, streams: 1 });
  const run = new DeliveredRun(lease, response, 0, 0, account);
  lease.came(run);
  const fake = new DeliveredMessage(run, 0);
  // There is no broker that could answer.
  return Object.assign(fake, { ackAndWait: async () => fake.ack() });
}
