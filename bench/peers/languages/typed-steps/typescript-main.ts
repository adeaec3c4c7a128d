/** Runs typed steps with the SDK of the clone that is its first argument; see run-main.ts. */
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { z } from 'zod';

const Deposit = z.object({ cents: z.int(), by: z.string() });
const Account = z.object({
  cents: z.int(),
  owner: z.object({ name: z.string() }),
  limits: z.record(z.string(), z.int()),
  lines: z.array(z.object({ id: z.string(), item: z.string(), cents: z.int() })),
});

const [clone = '', endpoint = ''] = process.argv.slice(2);
const sdk: typeof import('@seriatim/client') = await import(join(clone, 'packages/client/dist/index.js'));
const accounts = new sdk.Cluster({ endpoints: [endpoint] }).topic('accounts', { schema: Deposit });

for await (const line of createInterface(process.stdin)) {
  const [subscription = '', milliseconds, concurrency] = line.split(' ');
  const consumer = accounts.consumer({ subscription, state: Account });
  setTimeout(() => void consumer.close(), Number(milliseconds));
  let handled = 0;
  await consumer.run(
    ({ value }, step) => {
      const account = step.state;
      if (account === undefined) throw new Error('The group has no state.');
      step.set({ ...account, cents: account.cents + value.cents });
      handled++;
    },
    { concurrency: Number(concurrency) },
  );
  await consumer.close();
  console.log(`${handled}`);
}
process.exit();
