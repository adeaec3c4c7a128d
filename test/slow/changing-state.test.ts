/** Workers with different schemas of a state; see docs/reference/rare-cases.md. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Cluster, StandardSchema, TypedStep } from '@seriatim/client';
import { TestBroker } from '@seriatim/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { repository } from '../support/source-files.ts';
import { asynchronous } from '../support/typed-state.ts';

const Account = z.object({ cents: z.number() });
const WithCurrency = Account.extend({ currency: z.string() });

type Handler = (cents: number, step: TypedStep<number, object, { cents: number }>) => unknown;
const credit: Handler = (cents, step) => step.set({ ...step.state, cents: (step.state?.cents ?? 0) + cents });

/** The group `ann` has the state `stored`. The subscription sends failed messages to `dead`. */
async function setUp(stored: object) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  const accounts = cluster.topic('accounts', { schema: z.number() });
  await cluster.admin.topics.create({ name: 'dead' });
  await accounts.create();
  const policy = { poisonPolicy: 'skip', deadLetterTopic: 'dead', maxDeliveries: 1 } as const;
  await accounts.createSubscription('ledger', { steps: true, ...policy });
  const producer = accounts.producer();
  const failures: string[] = [];

  async function send(...values: number[]): Promise<void> {
    await producer.send(values.map((value) => ({ group: 'ann', value })));
    await broker.advance(100);
  }
  function work(state: StandardSchema, handler: Handler, messagesPerTask = 1) {
    const consumer = accounts.consumer({ subscription: 'ledger', state });
    consumer.events.on('connected', () => {}).on('parked', () => {});
    consumer.events.on('failed', ({ error }) => failures.push((error as Error).message));
    const sum = (task: { value: number }[]): number => task.reduce((all, { value }) => all + value, 0);
    void consumer.run((task, step) => handler(sum(task), step as never), { messagesPerTask });
    return consumer;
  }
  const first = work(z.any(), (_cents, step) => step.set(stored));
  await send(0);
  await first.close();
  return { broker, cluster, send, work, failures, state: () => accounts.state('ledger', 'ann') };
}

describe.each([
  ['a synchronous', (schema: StandardSchema) => schema],
  ['an asynchronous', asynchronous],
])('a worker with %s schema', (_name, adapt) => {
  it('keeps the field of a newer worker', async () => {
    const { send, work, state } = await setUp({ cents: 100, frozen: true });
    work(adapt(Account), credit);
    await send(5, 1, 1);
    expect(await state()).toEqual({ cents: 107, frozen: true });
  });

  it('leaves no state if it clears the state after set', async () => {
    const { send, work, state } = await setUp({ cents: 100, frozen: true });
    work(adapt(Account), (cents, step) => {
      credit(cents, step);
      step.clear();
    });
    await send(5);
    expect(await state()).toBeUndefined();
  });

  it.each([1, 5])('parks a group whose state does not fit, with tasks of %i', async (messagesPerTask) => {
    const { broker, cluster, send, work, failures, state } = await setUp({ cents: 1 });
    work(adapt(WithCurrency), credit, messagesPerTask);
    await send(...Array.from({ length: 10 }, () => 1));
    const reason = expect.stringContaining('the stored state does not fit the schema: currency');
    expect(await broker.parked()).toMatchObject([{ group: 'ann', reason }]);
    expect(failures).toEqual([reason]);

    await cluster.admin.subscriptions.setState('accounts', 'ledger', 'ann', '{"cents":1,"currency":"EUR"}');
    await cluster.admin.groups.resolve('accounts', 'ledger', 'ann', { type: 'retry' });
    await broker.drain();
    expect(await state()).toEqual({ cents: 11, currency: 'EUR' });
    expect(await broker.messages('dead')).toEqual([]);
  });

  function throwing(times: number): StandardSchema {
    let calls = 0;
    const validate = (value: unknown) => {
      if (calls++ < times) throw new Error('no answer');
      return { value };
    };
    return adapt({ '~standard': { version: 1, validate } });
  }

  it('goes on if the schema throws only for a while', async () => {
    const { broker, send, work, state } = await setUp({ cents: 1 });
    work(throwing(5), credit);
    await send(1);
    await broker.advance('35s');
    expect(await state()).toEqual({ cents: 2 });
  });

  it('parks the group if the schema keeps throwing', async () => {
    const { broker, send, work } = await setUp({ cents: 1 });
    work(throwing(6), credit);
    await send(1);
    await broker.advance('35s');
    const reason = 'the schema threw for the stored state: no answer';
    expect(await broker.parked()).toMatchObject([{ group: 'ann', reason }]);
    expect(await broker.messages('dead')).toEqual([]);
  });
});

describe('the reference', () => {
  const page = readFileSync(join(repository, 'docs/reference/rare-cases.md'), 'utf8');

  function programUnder(heading: string): (cluster: Cluster, zod: typeof z) => Promise<void> {
    const [, code = ''] =
      /^```ts\nimport .*?\n(.*?)^```$/ms.exec(page.slice(page.indexOf(`## ${heading}`))) ?? [];
    return new Function(`return async (cluster, z) => {${code}}`)();
  }

  it.each([
    ['Remove a field', { cents: 1, credits: 1, frozen: true }, { cents: 6, frozen: true }],
    ['Change the shape', { cents: 1, frozen: true }, { balances: { EUR: 6 }, frozen: true }],
  ])('shows how to: %s', async (heading, before, after) => {
    const { cluster, send, state } = await setUp(before);
    void programUnder(heading)(cluster, z);
    await send(2, 3);
    expect(await state()).toEqual(after);
  });
});
