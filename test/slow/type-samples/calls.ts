/** Schemas give their types to replies and to callers. Compiled, and never run. */
import type { IncomingMessage } from 'node:http';
import { CallError, type Cluster } from '@seriatim/client';
import { expectTypeOf } from 'vitest';
import { z } from 'zod';

declare const cluster: Cluster;
declare const request: IncomingMessage;
const accounts = cluster.topic('accounts', { schema: z.object({ cents: z.number() }) });
const schema = z.object({ at: z.string().transform((at) => new Date(at)) });
const message = { group: 'ann', value: { cents: 1 } };

expectTypeOf(
  await accounts.call('ledger', message, { id: request.headers['idempotency-key'] }),
).toBeUnknown();
expectTypeOf(await accounts.call('ledger', message, { id: new Headers().get('key'), schema })).toEqualTypeOf<{
  at: Date;
}>();
expectTypeOf(await accounts.producer().call('ledger', message, { schema })).toEqualTypeOf<{ at: Date }>();
expectTypeOf(
  await cluster.producer().call('accounts', 'ledger', { group: 'ann', value: '' }),
).toEqualTypeOf<Buffer>();
expectTypeOf({ group: 'ann', value: 1 }).not.toExtend<Parameters<typeof accounts.call>[1]>();

const receipt = await accounts.producer().send(message);
expectTypeOf(await accounts.reply('ledger', { ...receipt, group: 'ann' }, { schema })).toEqualTypeOf<{
  at: Date;
}>();
// The receipt of a send does not name its group.
expectTypeOf(receipt).not.toExtend<Parameters<typeof accounts.reply>[1]>();
await accounts
  .call('ledger', message)
  .catch((error) => error instanceof CallError && accounts.reply('ledger', error.receipt));

await accounts
  .consumer({ subscription: 'ledger', state: z.number(), reply: schema })
  .run((_message, step) => {
    expectTypeOf(step.state).toEqualTypeOf<number | undefined>();
    expectTypeOf(step.reply).parameter(0).toEqualTypeOf<{ at: string }>();
  });
await accounts.consumer({ subscription: 'ledger', reply: schema }).run(
  (messages, step) => {
    expectTypeOf(step.state).toBeUnknown();
    for (const to of messages) step.reply({ at: '' }, { to });
  },
  { messagesPerTask: 10 },
);
await accounts.consumer({ subscription: 'ledger', steps: true }).run((_message, step) => {
  expectTypeOf(step.reply).parameter(0).toBeUnknown();
});
