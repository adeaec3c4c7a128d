/** The states, pending timers and unsent emits of a release, and how they go on. */
import type { Cluster, ConsumedMessage, GroupExplanation, Step } from '@seriatim/client';
import { until } from '../../../scripts/lib/node-process.mjs';
import type { Contents } from './contents.ts';
import { messagesOf, THOUSAND_YEARS } from './scenario.ts';

const SUBSCRIPTION = 'ledger';
const ACCOUNTS = ['payer', 'moved', 'cleared'];
/** The topics hold their timers, so these stay pending on any date. */
const PAST = Date.UTC(2020, 0, 1);
const DISTANT = '3650d';
/** The only group for which the topic of receipts has room. Emits to other groups stay unsent. */
const RESIDENT = 'resident';

const topicsOf = (prefix: string) => ({ accounts: `${prefix}-accounts`, receipts: `${prefix}-receipts` });

/** Creates two topics, and leaves states, timers of both kinds and a stuck outbox in them. */
export async function fillLedger(cluster: Cluster, prefix: string): Promise<void> {
  const { accounts, receipts } = topicsOf(prefix);
  const { routes, subscriptions, timers, topics } = cluster.admin;
  const settings = { replicas: 3, groupTtl: `${THOUSAND_YEARS}ms`, holdTimers: 1 };
  await topics.create({ name: accounts, partitions: 2, ...settings });
  await topics.create({ name: receipts, partitions: 1, groupsMax: 1, ...settings });
  await subscriptions.create({ topic: accounts, name: SUBSCRIPTION, steps: true, emitsTo: [receipts] });

  const producer = cluster.producer();
  await keepLedgerFull(cluster, prefix);
  const headers = [{ name: 'from', value: 'producer' }];
  await producer.send(accounts, {
    group: 'payer',
    value: 'open',
    timers: {
      reminder: { at: PAST + 1, key: 'key', value: 'remind', headers },
      withdrawn: { at: PAST + 2, value: 'never' },
    },
  });
  await producer.send(accounts, [
    { group: 'moved', value: 'open' },
    { group: 'cleared', value: 'hello' },
    { group: 'cleared', value: 'clear' },
  ]);
  await producer.schedule(accounts, { group: 'empty', name: 'first', at: PAST + 3, value: 'hello' });
  await producer.schedule(accounts, { group: 'empty', name: 'distant', after: DISTANT, value: 'never' });
  await settle(cluster, prefix);
  await until('the timers of the handlers', 60_000, async () => (await timers.list(accounts)).total === 8);
  await routes.move(accounts, ['moved'], 1 - (await routes.get(accounts, 'moved')).partition);

  await producer.send(accounts, [
    { group: 'payer', value: 'pay-1' },
    { group: 'payer', value: 'pay-2' },
  ]);
  await producer.close();
  await settle(cluster, prefix);
  await stuckEmits(cluster, accounts);
}

/** Gives the resident a timer that is due and held. It stays awake, so its topic stays full. */
async function keepLedgerFull(cluster: Cluster, prefix: string): Promise<void> {
  const producer = cluster.producer();
  await producer.schedule(topicsOf(prefix).receipts, { group: RESIDENT, name: 'awake', at: PAST, value: '' });
  await producer.close();
}

/** The states, the pending timers, and the emits that have and have not arrived. */
export async function ledgerContents(
  cluster: Cluster,
  prefix: string,
  emitsArrive: boolean,
): Promise<Contents> {
  const { accounts, receipts } = topicsOf(prefix);
  if (emitsArrive) await emptyOutbox(cluster, accounts);
  const unsent = emitsArrive ? [] : await stuckEmits(cluster, accounts);
  const { timers, held } = await cluster.admin.timers.list(accounts);
  const sorted = timers.toSorted((a, b) => (`${a.group} ${a.name}` < `${b.group} ${b.name}` ? -1 : 1));
  return {
    [`${prefix} states`]: await statesOf(cluster, accounts),
    [`${prefix} timers`]: sorted.map(({ group, name }) => `${group}/${name}`).join(' '),
    [`${prefix} timers are held`]: `${held}`,
    [`${prefix} due times`]: sorted.map(({ dueMs }) => dueMs).join(' '),
    [`${prefix} bytes of timers`]: sorted.map(({ messageBytes }) => messageBytes).join(' '),
    [`${prefix} unsent emits`]: unsent.map(({ group, messages }) => `${messages} to ${group}`).join(', '),
    [`${prefix} arrived emits`]: await emitsIn(cluster, receipts),
  };
}

/** Makes room for the emits, cancels some timers, and lets the others fire. */
export async function goOnWithLedger(cluster: Cluster, prefix: string): Promise<Contents> {
  const { accounts, receipts } = topicsOf(prefix);
  const { timers, topics } = cluster.admin;
  await topics.alter(receipts, { groupsMax: 100 });
  const cancelled = await timers.cancel(accounts, 'empty', 'distant');
  const producer = cluster.producer();
  await producer.send(accounts, [
    { group: 'payer', value: 'pay-3', timers: { withdrawn: null } },
    { group: 'payer', value: 'close' },
    { group: 'moved', value: 'close' },
    { group: 'cleared', value: 'again' },
  ]);
  await producer.close();
  await settle(cluster, prefix);
  await emptyOutbox(cluster, accounts);

  await topics.alter(accounts, { holdTimers: 0 });
  await until('the firing of all timers', 60_000, async () => (await timers.list(accounts)).total === 0);
  await settle(cluster, prefix);
  const fired = (await messagesOf(cluster, accounts)).flatMap(({ group, timer, key, headers }) => {
    const from = Buffer.from(headers.find(({ name }) => name === 'from')?.value ?? []);
    return timer === undefined ? [] : `${group}/${timer.name} ${key} ${from}`.trim();
  });
  return {
    [`${prefix} states`]: await statesOf(cluster, accounts),
    [`${prefix} operator cancelled a timer`]: `${cancelled}`,
    [`${prefix} fired timers`]: fired.sort().join(', '),
    [`${prefix} arrived emits`]: await emitsIn(cluster, receipts),
  };
}

/** A group's state lists the messages that it has handled. */
function book({ group, value }: ConsumedMessage, step: Step, receipts: string): void {
  if (group === '') return;
  const command = value.toString();
  step.set(`${step.state ?? ''}(${command})`);
  if (command === 'open') {
    step.setTimer('expiry', { at: PAST, value: 'expire' });
    step.setTimer('renewal', { after: DISTANT, value: 'never' });
  } else if (command === 'close') {
    step.cancelTimer('renewal');
  } else if (command === 'clear') {
    step.clear();
  } else if (command.startsWith('pay')) {
    // The second emit arrives, but stays in the outbox behind the first. A new leader repeats it.
    step.emit(receipts, { group: 'newcomer', value: command });
    step.emit(receipts, { group: RESIDENT, value: command });
  }
}

/** Runs the steps of all stored messages. */
async function settle(cluster: Cluster, prefix: string): Promise<void> {
  const { accounts, receipts } = topicsOf(prefix);
  const consumer = cluster.consumer({ topic: accounts, subscription: SUBSCRIPTION, steps: true });
  const running = consumer.run((message, step) => book(message, step, receipts));
  try {
    await until(`the steps of ${accounts}`, 60_000, async () => {
      const { partitions } = await cluster.admin.subscriptions.get(accounts, SUBSCRIPTION);
      return partitions.every(({ code, unsettled }) => code === '' && unsettled === 0);
    });
  } finally {
    await consumer.close();
    await running;
  }
}

function emptyOutbox(cluster: Cluster, accounts: string): Promise<void> {
  return until('an empty outbox', 60_000, async () => {
    const { partitions } = await cluster.admin.subscriptions.get(accounts, SUBSCRIPTION);
    return partitions.every(({ code, unsent }) => code === '' && unsent === 0);
  });
}

type UnsentEmits = NonNullable<GroupExplanation['steps']>['unsent'];

/** Waits until the leader has tried all emits, and only those for the full topic are left. */
async function stuckEmits(cluster: Cluster, accounts: string): Promise<UnsentEmits> {
  let unsent: UnsentEmits = [];
  await until(`the stuck emits of ${accounts}`, 60_000, async () => {
    unsent = (await cluster.admin.groups.get(accounts, SUBSCRIPTION, 'payer')).steps?.unsent ?? [];
    return unsent.length > 0 && unsent.every(({ code }) => code === 'TOO_MANY_GROUPS');
  });
  return unsent;
}

async function statesOf(cluster: Cluster, accounts: string): Promise<string> {
  const states = ACCOUNTS.map(async (group) => {
    const state = await cluster.admin.subscriptions.state(accounts, SUBSCRIPTION, group);
    return `${group}: ${state?.length ? state : 'none'}`;
  });
  return (await Promise.all(states)).join(', ');
}

async function emitsIn(cluster: Cluster, receipts: string): Promise<string> {
  const emits = (await messagesOf(cluster, receipts)).filter(({ group }) => group !== '');
  const texts = emits.map(({ group, sequence, value }) => `${group} ${sequence} ${value}`);
  return texts.sort().join(', ');
}
