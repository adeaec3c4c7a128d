/** Objects that a program for cb7c6bed writes itself keep their types. Compiled, and never run. */
import {
  type Cluster,
  type ConsumedMessage,
  type Consumer,
  fakeMessage,
  type Reader,
  type Receipt,
  type ReplyingStep,
  type RunsSteps,
  type Step,
  type StoredMessage,
  type TimerReceipt,
  type TypedMessage,
  type TypedReplacingStep,
  type TypedReplyingStep,
  type TypedStep,
} from '@seriatim/client';
import type { CreateSubscriptionRequest, FetchRequest } from '@seriatim/protocol';
import { expectTypeOf } from 'vitest';
import { z } from 'zod';

declare const cluster: Cluster;
declare const typedMessage: TypedMessage<number>;
const methods = { set() {}, clear() {}, emit() {}, setTimer() {}, cancelTimer() {} };

// A handler takes both a step of the program's own and the step of a consumer.
const handler = (message: ConsumedMessage, step: Step): void => step.set(message.value);
handler(fakeMessage({ group: 'g', value: 'v' }), { ...methods, state: undefined });
const consumer = cluster.consumer({ topic: 't', subscription: 's', steps: true });
await consumer.run(handler);
await consumer.run(([first], step: Step) => handler(first, step), { messagesPerTask: 10 });
await consumer.run((_message, step) => step.reply('done'));
await consumer.run((_message: ConsumedMessage, step: ReplyingStep) => step.reply('done'));

const typedHandler = ({ value }: TypedMessage<number>, step: TypedStep<number, number>) => step.set(value);
typedHandler(typedMessage, { ...methods, state: 1 });
const typed = cluster
  .topic('t', { schema: z.number() })
  .consumer({ subscription: 's', state: z.number(), reply: z.string() });
await typed.run(typedHandler);
await typed.run((_message, step) => {
  expectTypeOf(step).toEqualTypeOf<TypedReplacingStep<number, number, number, string>>();
});
const replyingHandler = (_message: unknown, step: TypedReplyingStep<number, number, number, string>) =>
  step.reply('done');
replyingHandler(typedMessage, { ...methods, state: 1, reply() {} });
await typed.run(replyingHandler);

// Code that takes any runner of steps takes a consumer, and a fake may give it a plain step.
expectTypeOf(consumer).toExtend<RunsSteps>();
expectTypeOf(typed).toExtend<RunsSteps<TypedMessage<number>, TypedStep<number, number>>>();
expectTypeOf<RunsSteps>().toEqualTypeOf<RunsSteps<ConsumedMessage, Step>>();

expectTypeOf<Omit<ConsumedMessage, 'messageId'>>().toExtend<ConsumedMessage>();

// A test double yields messages without ids.
declare function stored(): AsyncGenerator<Omit<StoredMessage, 'messageId'>, void, void>;
declare function consumed(): AsyncIterableIterator<Omit<ConsumedMessage, 'messageId'>, undefined>;
expectTypeOf(stored).toExtend<Reader['read']>();
expectTypeOf(consumed).toExtend<Consumer[typeof Symbol.asyncIterator]>();

const receipt = { partition: 0, offset: 0, sequence: 1, duplicate: false };
expectTypeOf(receipt).toExtend<Receipt>();
expectTypeOf({ ...receipt, name: 'reminder' }).toExtend<TimerReceipt>();

expectTypeOf<Omit<FetchRequest, 'timeMs' | 'afterSequence' | 'lastMessages'>>().toExtend<FetchRequest>();
expectTypeOf<Omit<CreateSubscriptionRequest, 'timersInOrder'>>().toExtend<CreateSubscriptionRequest>();
