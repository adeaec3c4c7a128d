import type { Cluster } from '@seriatim/client';
import type { Answer } from '../driver-protocol.ts';
import type { Party } from './party.ts';
import { RISKS, type Risk, type RiskName, SECRET } from './risks.ts';
import { FIELD, VALUES, type ValueName } from './values.ts';

/** What has happened to the values. Each text names a value, its writer and its reader. */
export interface Exchange {
  writes: number;
  reads: number;
  equalReads: number;
  /** The writes and reads of risks that have failed with the field's name, and their errors. */
  readonly failures: Map<string, string>;
  /** Changed values, warnings, and all other failures. */
  readonly faults: string[];
}

type Name = ValueName | RiskName;

/** The only message of its group. */
interface Written {
  readonly name: Name;
  readonly writer: string;
}

const SAMPLES: Readonly<Record<Name, Partial<Risk>>> = { ...VALUES, ...RISKS };
const NAMES = Object.keys(SAMPLES) as Name[];
const REFUSAL_CODES = ['INVALID_MESSAGE', 'DECODE'];

const groupOf = ({ name, writer }: Written): string => `${name} of ${writer}`;

/** Each party writes each value. Then each reads all of that, and each spelling of each value. */
export async function exchangeValues(
  cluster: Cluster,
  topic: string,
  parties: readonly Party[],
): Promise<Exchange> {
  await cluster.admin.topics.create({ name: topic, partitions: 1 });
  const exchange: Exchange = { writes: 0, reads: 0, equalReads: 0, failures: new Map(), faults: [] };
  const written = await Promise.all([
    writeSpellings(cluster, topic),
    ...parties.map((party) => write(party, topic, exchange)),
  ]);
  await Promise.all(parties.map((party) => read(party, topic, written.flat(), exchange)));

  const accepted = new Set(written.flat().map(groupOf));
  for await (const { group } of cluster.reader().read({ topic, untilEnd: true }))
    if (!accepted.has(group)) exchange.faults.push(`${group} is stored, although its send has failed`);
  exchange.faults.push(...parties.flatMap((party) => party.takeWarnings()));
  return exchange;
}

async function writeSpellings(cluster: Cluster, topic: string): Promise<Written[]> {
  const written = NAMES.flatMap((name) =>
    (SAMPLES[name].spellings ?? []).map((json, at) => ({ name, writer: `spelling ${at + 1}`, json })),
  );
  const messages = written.map((one) => ({
    group: groupOf(one),
    value: one.json === '' ? '{}' : `{"${FIELD}":${one.json}}`,
  }));
  await using producer = cluster.producer();
  await producer.send(topic, messages);
  return written;
}

async function write(party: Party, topic: string, exchange: Exchange): Promise<Written[]> {
  const written: Written[] = [];
  for (const name of NAMES.filter((one) => SAMPLES[one].spellings !== undefined)) {
    const message = { name, writer: party.name };
    const answer = await party.ask({ op: 'writeValue', topic, group: groupOf(message), name });
    exchange.writes++;
    if (answer.ok) written.push(message);
    else noteFailure(exchange, `${party.name} writes ${name}`, name, answer);
  }
  return written;
}

async function read(
  party: Party,
  topic: string,
  written: readonly Written[],
  exchange: Exchange,
): Promise<void> {
  for (const name of NAMES) {
    const { spellings, remedy } = SAMPLES[name];
    const source = spellings === undefined ? remedy : name;
    const messages = written.filter((one) => one.name === source);
    const reads = messages.map(async (message) => {
      const action = `${party.name} reads ${name} of ${message.writer}`;
      const answer = await party.ask({ op: 'readValue', topic, group: groupOf(message), name });
      exchange.reads++;
      if (!answer.ok) noteFailure(exchange, action, name, answer);
      else if (answer.equal) exchange.equalReads++;
      else exchange.faults.push(`${action} as ${answer.shown}`);
    });
    await Promise.all(reads);
  }
}

function noteFailure(
  { failures, faults }: Exchange,
  action: string,
  name: Name,
  { code, message }: Extract<Answer, { ok: false }>,
): void {
  const error = `${code}: ${message}`;
  if (!(name in RISKS) || !REFUSAL_CODES.includes(code)) faults.push(`${action}, and fails with ${error}`);
  else if (!message.includes(FIELD)) faults.push(`${action}, and its error names no field: ${error}`);
  else if (message.includes(SECRET)) faults.push(`${action}, and its error has the secret: ${error}`);
  else failures.set(action, message);
}
