/** Workers with an older and a newer type of the state take turns on one account. */
import { deepStrictEqual } from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '@seriatim/client';
import type { Deposit } from '../driver-protocol.ts';
import { expectOk } from '../runner/trial.ts';
import type { Party } from './party.ts';
import { valueWarnings } from './warnings.ts';

const SUBSCRIPTION = 'ledger';
const GROUP = 'ann';
const DEPOSIT_CENTS = 100;
const RATE = '0.123456789012345678900';
const POLL_MILLISECONDS = 25;
const POLLS_MAX = 1_200;

/** One step of a new worker. */
export interface Turn extends Pick<Deposit, 'shape'> {
  readonly party: Party;
}

/** Each party has an older turn between two newer ones. */
export const turnsOf = (parties: readonly Party[]): Turn[] => [
  ...parties.flatMap((party): Turn[] => [
    { party, shape: 'newer' },
    { party, shape: 'older' },
  ]),
  ...parties.map((party): Turn => ({ party, shape: 'newer' })),
];

/** Throws at the first turn that loses or changes a field. Gives the warnings of each turn. */
export async function takeTurns(
  cluster: Cluster,
  topic: string,
  turns: readonly Turn[],
): Promise<string[][]> {
  await openAccount(cluster, topic, stateAfter(0, turns));
  const warnings: string[][] = [];
  for (const [at, turn] of turns.entries()) {
    const step = await deposit(cluster, topic, turn, cardOf(at), true);
    try {
      deepStrictEqual(exactly(step.state), exactly(stateAfter(at + 1, turns)));
    } catch (error) {
      throw new Error(`the ${turn.shape} worker of ${turn.party.name} has stored a wrong state: ${error}`);
    }
    warnings.push(step.warnings);
  }
  return warnings;
}

/** One step of the older worker without `keepUnknownFields`. */
export async function stepWithoutOption(
  cluster: Cluster,
  topic: string,
  party: Party,
): Promise<{ readonly hasLostField: boolean; readonly warnings: readonly string[] }> {
  const turn: Turn = { party, shape: 'older' };
  await openAccount(cluster, topic, stateAfter(0, [turn]));
  const { state, warnings } = await deposit(cluster, topic, turn, cardOf(0), false);
  return { hasLostField: !('frozen' in JSON.parse(state)), warnings };
}

/** The key of `cards` that a turn removes. */
const cardOf = (turn: number): string => `card-${turn}`;

/** Neither type declares `taxId`, `audit` and `closed`. */
function stateAfter(steps: number, turns: readonly Turn[]): string {
  const cards = {
    main: { limit: steps, label: 'Zoë' },
    ...Object.fromEntries(turns.map((_, at) => [cardOf(at), { limit: at, label: 'spare' }]).slice(steps)),
  };
  const visitors = turns.slice(0, steps).flatMap(({ shape }, at) => (shape === 'newer' ? cardOf(at) : []));
  return `{
    "cents": ${steps * DEPOSIT_CENTS},
    "owner": { "name": "Ann", "email": "ann@example.com", "taxId": 9007199254740993 },
    "cards": ${JSON.stringify(cards)},
    "frozen": true,
    "ledger": 1234567890123456789,
    "rate": ${RATE},
    "opened": "2026-03-01T12:00:00.123456+05:30",
    "visitors": ${JSON.stringify(visitors)},
    "audit": { "fee": 1234567890.123456789012, "checks": [{ "id": 18446744073709551615 }, [], {}] },
    "closed": null
  }`;
}

/** Parses JSON, and keeps the digits of each number. The declared decimal may also be a text. */
function exactly(json: string): unknown {
  const keepDigits = (token: string): string => (token.startsWith('"') ? token : `{"digits":"${token}"}`);
  return JSON.parse(json.replace(`"${RATE}"`, RATE).replace(/"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g, keepDigits));
}

async function openAccount(cluster: Cluster, topic: string, state: string): Promise<void> {
  await cluster.admin.topics.create({ name: topic, partitions: 1 });
  await cluster.admin.subscriptions.create({ topic, name: SUBSCRIPTION, steps: true });
  const [consumer, producer] = [
    cluster.consumer({ topic, subscription: SUBSCRIPTION, steps: true }),
    cluster.producer(),
  ];
  const running = consumer.run((_message, step) => {
    step.set(state);
    step.reply('open');
  });
  const opening = producer.call(topic, SUBSCRIPTION, { group: GROUP, value: 'open' });
  await Promise.all([running, opening.finally(() => Promise.all([consumer.close(), producer.close()]))]);
}

async function deposit(
  cluster: Cluster,
  topic: string,
  { party, shape }: Turn,
  by: string,
  keepUnknownFields: boolean,
): Promise<{ readonly state: string; readonly warnings: string[] }> {
  const stored = async (): Promise<string> =>
    `${await cluster.admin.subscriptions.state(topic, SUBSCRIPTION, GROUP)}`;
  const before = await stored();
  const producer = cluster.producer();
  const value = JSON.stringify({ cents: DEPOSIT_CENTS, by });
  await producer.send(topic, { group: GROUP, value }).finally(() => producer.close());
  const worker = `the ${shape} worker of ${party.name}`;
  const answer = await party.ask({
    op: 'deposit',
    topic,
    subscription: SUBSCRIPTION,
    shape,
    keepUnknownFields,
  });
  expectOk(worker, answer);
  // A worker can end before its last step is committed.
  for (let polls = 0; polls < POLLS_MAX; polls++) {
    const state = await stored();
    if (state !== before) return { state, warnings: valueWarnings(answer.warnings) };
    await sleep(POLL_MILLISECONDS);
  }
  throw new Error(`${worker} has not committed its step`);
}
