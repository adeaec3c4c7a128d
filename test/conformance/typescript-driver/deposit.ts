import type { Cluster } from 'seriatim';
import { z } from 'zod';
import type { Deposit } from '../driver-protocol.ts';
import type { Findings } from '../serve-driver.ts';
import { Decimal, Int64, Time } from './literals.ts';

const Payment = z.object({ cents: z.int(), by: z.string(), reversesNotes: z.boolean() });

const collectionsOf = <Entry extends z.ZodRawShape>(entry: Entry) => ({
  cards: z.record(z.string(), z.object(entry)),
  lines: z.array(z.object({ id: z.string(), ...entry })),
  notes: z.array(z.object({ text: z.string(), ...entry })),
});
const OlderAccount = z.object({
  cents: z.int(),
  owner: z.object({ name: z.string() }),
  ...collectionsOf({ count: z.int() }),
});
const NewerAccount = z.object({
  cents: z.int(),
  owner: z.object({ name: z.string(), email: z.string() }),
  ...collectionsOf({ count: z.int(), label: z.string().nullish() }),
  frozen: z.boolean(),
  ledger: Int64,
  rate: Decimal,
  opened: Time,
});

export async function deposit(cluster: Cluster, { topic, subscription, shape }: Deposit): Promise<Findings> {
  const state: z.ZodType<z.output<typeof OlderAccount>> = shape === 'older' ? OlderAccount : NewerAccount;
  await using consumer = cluster.topic(topic, { schema: Payment }).consumer({ subscription, state });
  await consumer.run(({ value: { cents, by, reversesNotes } }, step) => {
    setImmediate(() => void consumer.close());
    const account = step.state;
    const main = account?.cards['main'];
    if (account === undefined || main === undefined) throw new Error('the account has no main card');
    const added = { count: cents, ...(shape === 'newer' && { label: by }) };
    account.cents += cents;
    main.count++;
    delete account.cards[by];
    account.cards[`${by}+`] = added;
    // The SDK recognises its own objects. It must find these copies by their ids and values.
    account.lines = account.lines
      .filter(({ id }) => id !== by)
      .map((line) => ({ ...line, count: line.count + (line.id === 'main' ? 1 : 0) }))
      .concat({ id: `${by}+`, ...added })
      .reverse();
    account.notes = account.notes
      .filter(({ text }) => text !== by)
      .map((note) => ({ ...note, count: note.count + (note.text === 'main' ? 1 : 0) }))
      .concat({ text: `${by}+`, ...added });
    if (reversesNotes) account.notes.reverse();
    step.set(account);
  });
  return {};
}
