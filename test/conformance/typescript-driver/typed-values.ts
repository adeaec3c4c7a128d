import { setImmediate as nextTurn } from 'node:timers/promises';
import { inspect, isDeepStrictEqual } from 'node:util';
import { Cluster, type ClusterOptions } from 'seriatim';
import { z } from 'zod';
import type { Deposit, NamedValue, ValueQuestion } from '../driver-protocol.ts';
import { listOf } from '../list-of.ts';
import type { Findings } from '../serve-driver.ts';
import { LITERALS } from './literals.ts';

const Payment = z.object({ cents: z.int(), by: z.string() });
const OlderAccount = z.object({
  cents: z.int(),
  owner: z.object({ name: z.string() }),
  cards: z.record(z.string(), z.object({ limit: z.int() })),
});
const NewerAccount = z.object({
  cents: z.int(),
  owner: z.object({ name: z.string(), email: z.string() }),
  cards: z.record(z.string(), z.object({ limit: z.int(), label: z.string().nullish() })),
  frozen: z.boolean(),
  ledger: z.number(),
  rate: z.union([z.string(), z.number()]),
  opened: z.coerce.date(),
  visitors: z.array(z.string()),
});
type Account = z.output<typeof OlderAccount> & { visitors?: string[] };

/** Runs a command of the family `values`, and adds the warnings that it has caused. */
export async function useTypedValues(options: ClusterOptions, command: ValueQuestion): Promise<Findings> {
  // A cluster gives each warning only once.
  const cluster = new Cluster(options);
  const warnings: string[] = [];
  const note = ({ name, message }: Error): void => {
    if (name === 'SeriatimWarning') warnings.push(message);
  };
  process.on('warning', note);
  try {
    const findings = await run(cluster, command);
    // Node delivers a warning in a later tick.
    await nextTurn();
    return { ...findings, warnings };
  } finally {
    cluster.close();
    process.off('warning', note);
  }
}

function run(cluster: Cluster, command: ValueQuestion): Promise<Findings> {
  if (command.op === 'deposit') return deposit(cluster, command);
  return command.op === 'writeValue' ? writeValue(cluster, command) : readValue(cluster, command);
}

async function writeValue(cluster: Cluster, { topic, group, name }: NamedValue): Promise<Findings> {
  const [schema] = LITERALS[name];
  const typed = cluster.topic(topic, { schema: z.object({ v: schema }) });
  const sent = LITERALS[name].at(-1);
  await using producer = typed.producer();
  await producer.send({ group, value: { v: typeof sent === 'bigint' ? Number(sent) : sent } });
  return {};
}

async function readValue(cluster: Cluster, { topic, group, name }: NamedValue): Promise<Findings> {
  const [schema, v] = LITERALS[name];
  const typed = cluster.topic(topic, { schema: z.object({ v: schema }) });
  const values = (await listOf(typed.read({ group, untilEnd: true }))).map(({ value }) => value);
  return { equal: isDeepStrictEqual(values, [{ v }]), shown: inspect(values, { depth: null }) };
}

/** The SDK always keeps unknown fields. */
async function deposit(cluster: Cluster, { topic, subscription, shape }: Deposit): Promise<Findings> {
  const state: z.ZodType<Account> = shape === 'older' ? OlderAccount : NewerAccount;
  await using consumer = cluster.topic(topic, { schema: Payment }).consumer({ subscription, state });
  await consumer.run(({ value }, step) => {
    setImmediate(() => void consumer.close());
    const account = step.state;
    const main = account?.cards['main'];
    if (account === undefined || main === undefined) throw new Error('the account has no main card');
    account.cents += value.cents;
    main.limit++;
    delete account.cards[value.by];
    account.visitors?.push(value.by);
    step.set(account);
  });
  return {};
}
