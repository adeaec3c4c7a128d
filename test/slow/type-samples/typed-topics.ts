/** A topic's schema gives its types to producers, handlers and readers. Compiled, and never run. */
import type { Cluster } from '@seriatim/client';
import { expectTypeOf } from 'vitest';
import { z } from 'zod';

declare const cluster: Cluster;
const orders = cluster.topic('orders', {
  schema: z.object({ at: z.string().transform((at) => new Date(at)) }),
});
const producer = orders.producer();

expectTypeOf<Parameters<typeof producer.send>[0]['value']>().toEqualTypeOf<{ at: string }>();
await producer.send({ group: 'a', value: { at: '2026-01-01T00:00:00Z' } });

await orders.consumer({ subscription: 'billing' }).run(({ value }) => {
  expectTypeOf(value).toEqualTypeOf<{ at: Date }>();
});
for await (const { value } of orders.read({ untilEnd: true })) {
  expectTypeOf(value).toEqualTypeOf<{ at: Date }>();
}
