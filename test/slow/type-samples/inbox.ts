/** An inbox's handler takes the type of its argument from `run`. */
import type { Pool } from 'pg';
import type { ConsumedMessage, Consumer, Identified, TypedConsumer, TypedMessage } from 'seriatim';
import type { Inbox } from 'seriatim/postgres';
import { expectTypeOf } from 'vitest';

type Plain = Identified<ConsumedMessage>;
type Typed = Identified<TypedMessage<number>>;
declare const handled: Inbox<Pool>;
declare const pool: Pool;
declare const plain: Consumer;
declare const typed: TypedConsumer<number>;
declare const message: Typed;

void plain.run(handled.handler((one) => expectTypeOf(one).toEqualTypeOf<Plain>()));
void plain.run(
  handled.handler((one) => expectTypeOf(one).toEqualTypeOf<Plain>()),
  { concurrency: 4 },
);
void plain.run(
  handled.handler(([one]) => expectTypeOf(one).toEqualTypeOf<Plain>()),
  { batch: 1000 },
);
void plain.run(
  handled.handler(([one]) => expectTypeOf(one).toEqualTypeOf<Plain>()),
  { messagesPerTask: 10 },
);
void typed.run(handled.handler((one) => expectTypeOf(one).toEqualTypeOf<Typed>()));
void typed.run(
  handled.handler((one) => expectTypeOf(one).toEqualTypeOf<Typed>()),
  { concurrency: 4 },
);
void typed.run(
  handled.handler(([one]) => expectTypeOf(one).toEqualTypeOf<Typed>()),
  { batch: 1000 },
);
// A handler of arrays needs the option.
expectTypeOf(handled.handler((all: Plain[]) => all.length)).not.toExtend<(one: Plain) => unknown>();

expectTypeOf(handled.add(pool, message)).toEqualTypeOf<Promise<boolean>>();
expectTypeOf(handled.add(pool, [message])).toEqualTypeOf<Promise<Typed[]>>();
