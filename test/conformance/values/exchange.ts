import type { Cluster } from '@seriatim/client';
import type { Party } from './party.ts';
import { BEYOND_FLOAT64, VALUES, type ValueName } from './values.ts';
import { valueWarnings } from './warnings.ts';

/** What has happened to the values. Each text names a value, its writer and its reader. */
export interface Exchange {
  writes: number;
  reads: number;
  equalReads: number;
  /** The writes and reads that have warned. */
  readonly warned: string[];
  /** Refusals, silent changes, and warnings about values that every language can hold. */
  readonly faults: string[];
}

/** The only message of its group. The group's name says who has written which value. */
interface Written {
  readonly group: string;
  readonly name: ValueName;
  readonly hasWarned: boolean;
}

const NAMES = Object.keys(VALUES) as ValueName[];

/** Each party writes each value. Then each reads all of that, and each spelling of each value. */
export async function exchangeValues(
  cluster: Cluster,
  topic: string,
  parties: readonly Party[],
): Promise<Exchange> {
  await cluster.admin.topics.create({ name: topic, partitions: 1 });
  const exchange: Exchange = { writes: 0, reads: 0, equalReads: 0, warned: [], faults: [] };
  const written = await Promise.all([
    writeSpellings(cluster, topic),
    ...parties.map((party) => write(party, topic, exchange)),
  ]);
  await Promise.all(parties.map((party) => read(party, topic, written.flat(), exchange)));
  return exchange;
}

async function writeSpellings(cluster: Cluster, topic: string): Promise<Written[]> {
  const messages = NAMES.flatMap((name) =>
    VALUES[name].spellings.map((json, at) => ({
      name,
      group: `${name} of spelling ${at + 1}`,
      value: json === '' ? '{}' : `{"v":${json}}`,
    })),
  );
  const producer = cluster.producer();
  await producer
    .send(
      topic,
      messages.map(({ group, value }) => ({ group, value })),
    )
    .finally(() => producer.close());
  return messages.map(({ group, name }) => ({ group, name, hasWarned: false }));
}

async function write(party: Party, topic: string, exchange: Exchange): Promise<Written[]> {
  const written: Written[] = [];
  for (const name of NAMES) {
    const [group, action] = [`${name} of ${party.name}`, `${party.name} writes ${name}`];
    const answer = await party.ask({ op: 'writeValue', topic, group, name });
    exchange.writes++;
    if (answer.ok)
      written.push({
        group,
        name,
        hasWarned: noteWarnings(exchange, action, name, valueWarnings(answer.warnings)),
      });
    else exchange.faults.push(`${action}, and fails: ${answer.message}`);
  }
  return written;
}

async function read(
  party: Party,
  topic: string,
  written: readonly Written[],
  exchange: Exchange,
): Promise<void> {
  for (const { group, name, hasWarned: writerHasWarned } of written) {
    const action = `${party.name} reads ${group}`;
    const answer = await party.ask({ op: 'readValue', topic, group, name });
    exchange.reads++;
    if (!answer.ok) {
      exchange.faults.push(`${action}, and fails: ${answer.message}`);
      continue;
    }
    const hasWarned = noteWarnings(exchange, action, name, valueWarnings(answer.warnings));
    if (answer.equal) exchange.equalReads++;
    else if (!hasWarned && !writerHasWarned)
      exchange.faults.push(`${action} as ${answer.shown}, without a warning`);
  }
}

/** Gives true if there is a warning. */
function noteWarnings(
  exchange: Exchange,
  action: string,
  name: ValueName,
  warnings: readonly string[],
): boolean {
  if (warnings.length === 0) return false;
  exchange.warned.push(action);
  if (!BEYOND_FLOAT64.includes(name)) exchange.faults.push(`${action}, and warns: ${warnings.join('; ')}`);
  return true;
}
