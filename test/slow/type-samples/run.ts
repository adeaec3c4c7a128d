/** The two forms of `run`. */
import { type ConsumedMessage, type Consumer, type Identified, Postpone } from '@seriatim/client';
import { expectTypeOf } from 'vitest';

declare const consumer: Consumer;
void consumer.run(([first]) => void expectTypeOf(first).toEqualTypeOf<Identified<ConsumedMessage>>(), {
  messagesPerTask: 2,
});
void consumer.run(({ messageId }) => void expectTypeOf(messageId).toEqualTypeOf<string>());
void consumer.run(async ({ attempt }) => (attempt > 1 ? undefined : new Postpone('1s')));
