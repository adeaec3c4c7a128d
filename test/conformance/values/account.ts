/** Workers with an older and a newer type of the state take turns on one account. */
import { deepStrictEqual, match } from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '@seriatim/client';
import type { Deposit, Payment } from '../driver-protocol.ts';
import { expectEqual, expectOk } from '../runner/trial.ts';
import { type Account, afterPayment, exactly, jsonOf, openAccount } from './account-state.ts';
import type { Party } from './party.ts';

const SUBSCRIPTION = 'ledger';
const GROUP = 'ann';
const DEPOSIT_CENTS = 100;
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

/** Throws at the first turn that fails, warns, or loses or changes a field. */
export async function takeTurns(cluster: Cluster, topic: string, turns: readonly Turn[]): Promise<void> {
  const payerOf = (turn: number): string => `payer-${turn}`;
  let account = openAccount(turns.map((_, at) => payerOf(at)));
  await store(cluster, topic, account);
  for (const [at, turn] of turns.entries()) {
    const payment = { cents: DEPOSIT_CENTS + at, by: payerOf(at), reversesNotes: false };
    await send(cluster, topic, payment);
    account = afterPayment(account, turn.shape, payment);
    await expectStep(cluster, topic, turn, account);
    expectEqual('the list of warnings', turn.party.takeWarnings(), []);
  }
}

/**
 * The older worker reorders and changes a list without ids. Its step must fail with the path, and
 * leave the state as it is. The newer worker then handles the same message. Gives the failure.
 */
export async function reorderWithoutIds(cluster: Cluster, topic: string, party: Party): Promise<string> {
  const account = openAccount(['first', 'second', 'third']);
  const payment = { cents: DEPOSIT_CENTS, by: 'first', reversesNotes: true };
  await store(cluster, topic, account);
  await send(cluster, topic, payment);

  const { state, failure } = await runStep(cluster, topic, { party, shape: 'older' });
  expectEqual(`the state after the unclear step of ${party.name}`, state, jsonOf(account));
  match(failure ?? '', /\bnotes\b\S*\blabel\b/);

  await cluster.admin.groups.resolve(topic, SUBSCRIPTION, GROUP, { type: 'retry' });
  await expectStep(cluster, topic, { party, shape: 'newer' }, afterPayment(account, 'newer', payment));
  return failure ?? '';
}

/** The first failure parks the group. */
async function store(cluster: Cluster, topic: string, account: Account): Promise<void> {
  await cluster.admin.topics.create({ name: topic, partitions: 1 });
  await cluster.admin.subscriptions.create({ topic, name: SUBSCRIPTION, steps: true, maxDeliveries: 1 });
  const [consumer, producer] = [
    cluster.consumer({ topic, subscription: SUBSCRIPTION, steps: true }),
    cluster.producer(),
  ];
  const running = consumer.run((_message, step) => {
    step.set(jsonOf(account));
    step.reply('open');
  });
  const opening = producer.call(topic, SUBSCRIPTION, { group: GROUP, value: 'open' });
  await Promise.all([running, opening.finally(() => Promise.all([consumer.close(), producer.close()]))]);
}

async function send(cluster: Cluster, topic: string, payment: Payment): Promise<void> {
  await using producer = cluster.producer();
  await producer.send(topic, { group: GROUP, value: JSON.stringify(payment) });
}

const workerOf = ({ party, shape }: Turn): string => `the ${shape} worker of ${party.name}`;

async function expectStep(cluster: Cluster, topic: string, turn: Turn, expected: Account): Promise<void> {
  const { state, failure } = await runStep(cluster, topic, turn);
  if (failure !== undefined) throw new Error(`${workerOf(turn)} has failed: ${failure}`);
  try {
    deepStrictEqual(exactly(state), exactly(jsonOf(expected)));
  } catch (error) {
    throw new Error(`${workerOf(turn)} has stored a wrong state: ${error}`);
  }
}

async function runStep(
  cluster: Cluster,
  topic: string,
  turn: Turn,
): Promise<{ readonly state: string; readonly failure?: string }> {
  const stored = async (): Promise<string> =>
    `${await cluster.admin.subscriptions.state(topic, SUBSCRIPTION, GROUP)}`;
  const before = await stored();
  const { party, shape } = turn;
  expectOk(workerOf(turn), await party.ask({ op: 'deposit', topic, subscription: SUBSCRIPTION, shape }));
  // A worker can end before its last step is committed.
  for (let polls = 0; polls < POLLS_MAX; polls++) {
    const { state: status, why } = await cluster.admin.groups.get(topic, SUBSCRIPTION, GROUP);
    const state = await stored();
    if (status === 'parked') return { state, failure: why };
    if (state !== before) return { state };
    await sleep(POLL_MILLISECONDS);
  }
  throw new Error(`${workerOf(turn)} has neither committed nor failed its step`);
}
