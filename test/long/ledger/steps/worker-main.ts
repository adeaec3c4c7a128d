/** A worker process. The variable HANDLER chooses what it does with the messages of TOPIC. */
import { Cluster } from '@seriatim/client';
import {
  Account,
  digestWith,
  Entry,
  largeState,
  OPENED,
  SMALL_STATE_BYTES,
  SUBSCRIPTION,
} from './account.ts';

const { ENDPOINTS = '', TOPIC = '', HANDLER } = process.env;
const cluster = new Cluster({ endpoints: ENDPOINTS.split(',') });
const untyped = () => cluster.consumer({ topic: TOPIC, subscription: SUBSCRIPTION, steps: true });

const HANDLERS = {
  // It never looks for duplicates: that is the broker's job.
  ledger() {
    const accounts = cluster.topic(TOPIC, { schema: Entry });
    return accounts.consumer({ subscription: SUBSCRIPTION, state: Account }).run(({ group, value }, step) => {
      const { cents, entries, digest } = step.state ?? OPENED;
      const next = { entries: entries + 1, digest: digestWith(digest, value.id) };
      if (value.type === 'credit') return step.set({ ...next, cents: cents + value.cents });
      if (cents < value.cents) return step.set({ ...next, cents });
      step.set({ ...next, cents: cents - value.cents });
      step.emit(accounts, { group: value.other, value: { ...value, type: 'credit', other: group } });
    });
  },
  debit() {
    const credits = `${TOPIC}-credits`;
    return untyped().run(({ value }, step) => {
      const { other, cents }: Entry = JSON.parse(`${value}`);
      const before: number = step.state === undefined ? 0 : JSON.parse(`${step.state}`).cents;
      step.set(JSON.stringify({ cents: before - cents }).padEnd(SMALL_STATE_BYTES));
      step.emit(credits, { group: other, value });
    });
  },
  large: () =>
    untyped().run(({ group }, step) => step.set(largeState(group, (step.state?.readUInt32LE() ?? 0) + 1))),
  stateless: () => untyped().run(() => {}),
  // No two runs have the same reply, so a reply shows whether its step was committed.
  teller() {
    let runs = 0;
    return untyped().run(({ group, partition, offset }, step) => {
      const reply = JSON.stringify({ partition, offset, run: `${process.pid}-${runs++}` });
      step.set(`${Number(`${step.state ?? 0}`) + 1}`);
      step.emit(`${TOPIC}-effects`, { group, value: reply });
      step.reply(reply);
    });
  },
  async postgres() {
    const { runPostgresLedger } = await import('./postgres-ledger.ts');
    await runPostgresLedger(cluster, TOPIC);
  },
};

export type Handler = keyof typeof HANDLERS;

await HANDLERS[HANDLER as Handler]();
