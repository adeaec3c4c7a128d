/** `run` has two forms, but a subclass or a test double needs only the one for single messages. */
import {
  type ConsumedMessage,
  Consumer,
  type Identified,
  type MessageHandler,
  type RunOptions,
} from '@seriatim/client';
import { expectTypeOf } from 'vitest';

class Subclass extends Consumer {
  override run(handler: MessageHandler, options?: RunOptions): Promise<void> {
    return super.run(handler, options);
  }
}

expectTypeOf<Subclass>().toExtend<Consumer>();
expectTypeOf<(handler: MessageHandler) => Promise<void>>().toExtend<Consumer['run']>();

declare const consumer: Consumer;
void consumer.run(([first]) => void expectTypeOf(first).toEqualTypeOf<Identified<ConsumedMessage>>(), {
  messagesPerTask: 2,
});
void consumer.run(({ messageId }) => void expectTypeOf(messageId).toEqualTypeOf<string>());
