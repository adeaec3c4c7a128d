/** An entity's definition gives its types to callers and handlers. Compiled, and never run. */
import { type Cluster, type EntityHandlers, Refusal } from '@seriatim/client';
import { type } from 'arktype';
import * as v from 'valibot';
import { expectTypeOf } from 'vitest';
import { z } from 'zod';

declare const cluster: Cluster;
const Amount = z.object({ cents: z.int(), note: z.string().default('') });
const Day = z.string().transform((day) => new Date(day));
const definition = {
  state: z.object({ cents: z.int() }).default({ cents: 0 }),
  methods: {
    deposit: { input: Amount, output: z.int() },
    opened: { output: Day },
    credit: { input: Amount, internal: true },
  },
};
const wallets = cluster.entity('wallets', definition);
const orders = cluster.entity('orders', {
  state: v.object({ paid: v.boolean() }),
  methods: { pay: { input: type('string'), internal: false }, close: {}, expire: { internal: true } },
});
const mail = cluster.topic('mail', { schema: z.string() });
const ann = wallets.of('ann');

expectTypeOf(await ann.deposit({ cents: 1 }, { id: 'a', timeout: '1s' })).toEqualTypeOf<number>();
expectTypeOf(await ann.opened()).toEqualTypeOf<Date>();
expectTypeOf(orders.of('a').close(undefined, { id: 1 })).toEqualTypeOf<Promise<void>>();
expectTypeOf(await wallets.state('ann')).toEqualTypeOf<{ cents: number }>();
expectTypeOf(await orders.state('a')).toEqualTypeOf<{ paid: boolean } | undefined>();
for await (const { state } of orders.states()) expectTypeOf(state).toEqualTypeOf<{ paid: boolean }>();

// A caller has only the public methods, each with its own input.
expectTypeOf<keyof typeof ann>().toEqualTypeOf<'deposit' | 'opened'>();
expectTypeOf<keyof ReturnType<typeof orders.of>>().toEqualTypeOf<'pay' | 'close'>();
expectTypeOf<[{ cents: string }]>().not.toExtend<Parameters<typeof ann.deposit>>();
expectTypeOf<[]>().not.toExtend<Parameters<typeof ann.deposit>>();
expectTypeOf<[{ id: string }]>().not.toExtend<Parameters<typeof ann.opened>>();

type Handlers = EntityHandlers<typeof definition>;
expectTypeOf(() => 1).toExtend<Handlers['deposit']>();
expectTypeOf(() => 'text').not.toExtend<Handlers['deposit']>();
expectTypeOf(async () => {}).not.toExtend<Handlers['deposit']>();
expectTypeOf(() => new Date()).not.toExtend<Handlers['opened']>();
expectTypeOf(() => new Refusal('not thrown')).not.toExtend<Handlers['credit']>();
expectTypeOf<Omit<Handlers, 'credit'>>().not.toExtend<Parameters<typeof wallets.serve>[0]>();

await using worker = await wallets.serve({
  deposit: (self, { cents }) => (self.state.cents += cents),
  opened: async () => '2026-01-01',
  credit(self, input) {
    expectTypeOf(input).toEqualTypeOf<{ cents: number; note: string }>();
    const bob = self.to('bob');
    expectTypeOf<keyof typeof bob>().toEqualTypeOf<'deposit' | 'opened' | 'credit'>();
    expectTypeOf<[{ cents: string }]>().not.toExtend<Parameters<typeof bob.credit>>();
    expectTypeOf(self.timer('later', { after: '1m' })).toEqualTypeOf(bob);
    expectTypeOf(self.to(orders, 'a').pay).toEqualTypeOf<(input: string) => void>();
    self.emit(mail, { group: self.key, value: 'thanks' });
    self.state = undefined;
  },
});
expectTypeOf(worker.closed).toEqualTypeOf<Promise<void>>();
