import { expect, it, onTestFinished } from 'vitest';
import { TestBroker } from '../../src/index.ts';

const REFUSAL = expect.stringMatching(/^INVALID_ARGUMENT: .*step\.emit.*self\.to/);

function gate() {
  let open = (): void => {};
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { open, opened };
}

/** The step of the group `payer` runs `pay`. All other steps reply with their group. */
async function setUp(pay: () => Promise<unknown>, options = {}) {
  const broker = await TestBroker.start();
  onTestFinished(() => broker.close());
  const { cluster } = broker;
  await cluster.admin.topics.create({ name: 't', partitions: 1 });
  await cluster.admin.subscriptions.create({ topic: 't', name: 's', steps: true });
  const consumer = cluster.consumer({ topic: 't', subscription: 's', steps: true });
  consumer.events.on('failed', () => {});
  void consumer.run(async ({ group, attempt }, step) => {
    step.reply(group === 'payer' && attempt === 1 ? `${await pay()}` : group);
  }, options);
  const producer = cluster.producer();
  return {
    broker,
    cluster,
    call: (group: string): Promise<string> =>
      producer
        .call('t', 's', { group, value: '' })
        .then(String, ({ code, message }) => `${code}: ${message}`),
    groups: async () => (await broker.messages('t')).map(({ group }) => group),
  };
}

it('refuses a call from a step, but not the calls of a server in the same process', async () => {
  const [begun, visited] = [gate(), gate()];
  const { call, groups } = await setUp(async () => {
    begun.open();
    await visited.opened;
    return call('payee');
  });
  const paid = call('payer');
  await begun.opened;
  expect(await call('visitor')).toBe('visitor');
  visited.open();
  expect(await paid).toEqual(REFUSAL);
  expect(await groups()).toEqual(['payer', 'visitor']);
});

it('refuses the call of a handler that still runs after its timeout', async () => {
  const retried = gate();
  let late: Promise<string> | undefined;
  const { call } = await setUp(() => (late = retried.opened.then(() => call('payee'))), {
    handlerTimeout: '2s',
  });
  expect(await call('payer')).toBe('payer');
  retried.open();
  expect(await late).toEqual(REFUSAL);
});

it('takes a call from work that outlives the step', async () => {
  const replied = gate();
  let late: Promise<string> | undefined;
  const { call } = await setUp(async () => {
    late = replied.opened.then(() => call('payee'));
  });
  await call('payer');
  replied.open();
  expect(await late).toBe('payee');
});

it('takes calls from a plain handler and a listener, although a step has opened their stream', async () => {
  const { cluster, call } = await setUp(async () => {
    const consumer = cluster.consumer({ topic: 'plain', subscription: 'p' });
    const heard = new Promise((resolve) =>
      consumer.events.once('connected', () => resolve(call('listener'))),
    );
    const handled = new Promise((resolve) => void consumer.run(async () => resolve(await call('handler'))));
    await cluster.producer().send('plain', { group: 'g', value: '' });
    return Promise.all([heard, handled]);
  });
  await cluster.admin.topics.create({ name: 'plain', partitions: 1 });
  await cluster.admin.subscriptions.create({ topic: 'plain', name: 'p' });
  expect(await call('payer')).toBe('listener,handler');
});
