import { type EntitySelf, Refusal } from '@seriatim/client';
import { expect, it } from 'vitest';
import { z } from 'zod';
import { HANDLERS, startBank, WALLET } from './bank.ts';

type Self = EntitySelf<typeof WALLET>;

const INVALID: Record<string, (self: Self) => unknown> = {
  'an empty key': (self) => self.to('').credit({ cents: 1 }),
  'a long key': (self) => self.to('x'.repeat(257)).credit({ cents: 1 }),
  "a send's input": (self) => self.to('bob').credit({ cents: -1 }),
  'a caught error': (self) => expect(() => self.to('').credit({ cents: 1 })).toThrow(Refusal),
  "a timer's time": (self) => self.timer('a', { after: 'soon' }).balance(),
  "a timer's name": (self) => self.timer('', { after: 1 }).balance(),
  'a large emit': (self) => self.emit('mail', { group: 'a', value: 'x'.repeat(2 ** 20 + 1) }),
  'an unfit state': (self) => void Object.assign(self.state, { cents: 2 ** 60 }),
  'a large state': (self) => void Object.assign(self.state, { note: 'x'.repeat(70_000) }),
};

it('drops all effects of a refusal, and of a step with one invalid effect', async () => {
  const { broker, serve, ann, stored } = await startBank();
  let last: (self: Self) => unknown;
  await serve({
    balance(self) {
      self.state.cents = 1;
      self.to('bob').credit({ cents: 1 });
      self.timer('later', { after: '1s' }).credit({ cents: 1 });
      return last(self) as number;
    },
  });
  await ann.deposit({ cents: 5 });
  const refusal = { name: 'Refusal', code: 'NO_MONEY', message: 'not enough money' };
  await expect(ann.transfer({ to: 'bob', cents: 6 })).rejects.toMatchObject(refusal);
  for (const [name, effect] of Object.entries(INVALID)) {
    last = (self) => [effect(self)].length;
    await expect(ann.balance(), name).rejects.toMatchObject({ code: 'INVALID_RESULT' });
  }
  last = () => 'no number';
  await expect(ann.balance()).rejects.toMatchObject({ code: 'INVALID_RESULT' });
  last = () => new Refusal('not thrown');
  await expect(ann.balance()).rejects.toMatchObject({ code: 'REFUSED' });
  await broker.advance('1m');
  expect([await stored(), await stored('bob'), await broker.parked()]).toEqual([
    '{"cents":5}',
    undefined,
    [],
  ]);
});

it('parks a refused send or timer, so that a later worker can book it', async () => {
  const { broker, cluster, wallets, serve, send, ann } = await startBank();
  const worker = await serve({
    credit() {
      throw new Refusal('closed');
    },
  });
  await ann.deposit({ cents: 5 });
  await ann.transfer({ to: 'bob', cents: 5 });
  await send('{"send":"cred-it"}', 'eve');
  await cluster
    .producer()
    .schedule('wallets', { group: 'joe', after: 1, value: '{"call":"credit","input":{"cents":1}}' });
  await broker.advance('1s');
  expect(await broker.parked()).toMatchObject([
    { group: 'bob', reason: 'a send was refused: closed' },
    { group: 'eve' },
    { group: 'joe', reason: 'a timer was refused: closed' },
  ]);
  await worker.close();
  await serve();
  await cluster.admin.groups.resolve('wallets', 'entity', 'bob', { type: 'retry' });
  expect(await wallets.of('bob').balance()).toBe(5);
});

it('sends to another entity as soon as it exists, and to topics that it has not declared', async () => {
  const { broker, cluster, serve, send, failures } = await startBank();
  const totals = cluster.entity('totals', {
    state: z.int().default(0),
    methods: { add: { input: z.int() } },
  });
  const audit = cluster.topic('audit', { schema: z.object({ cents: z.int() }) });
  for (const name of ['audit', 'mail']) await cluster.admin.topics.create({ name });
  await serve({
    credit(self, { cents }) {
      self.to(totals, 'all').add(cents);
      self.emit(audit, { group: self.key, value: self.state });
      self.emit('mail', { group: self.key, value: 'thanks' });
      self.state.cents += cents;
    },
  });
  await send('{"send":"credit","input":{"cents":5}}');
  await broker.advance('1s');
  expect(`${failures.splice(0)}`).toContain('there is no entity "totals"');
  await totals.serve({ add: (self, cents) => void Object.assign(self, { state: self.state + cents }) });
  await broker.drain();
  const emitted = [...(await broker.messages('audit')), ...(await broker.messages('mail'))];
  expect(emitted.map(({ value }) => `${value}`)).toEqual(['{"cents":0}', 'thanks']);
  expect([await totals.state('all'), failures]).toEqual([5, []]);

  await cluster.admin.subscriptions.alter('wallets', 'entity', { emitsTo: ['wallets'] });
  await send('{"send":"credit","input":{"cents":5}}');
  await broker.drain();
  expect(await totals.state('all')).toBe(10);
});

it('creates the topics of emitsTo, and fails an emit to a missing one', async () => {
  const { broker, cluster, ann, warnings } = await startBank();
  await cluster.entity('wallets', { ...WALLET, emitsTo: ['mail'] }).serve({
    ...HANDLERS,
    transfer(self, { to, cents }) {
      self.state.cents -= cents;
      self.emit(to, { group: self.key, value: 'paid' });
    },
  });
  const topics = async () => (await cluster.admin.topics.list()).map(({ name }) => name).sort();
  expect(await topics()).toEqual(['mail', 'wallets']);
  await expect(ann.transfer({ to: 'mial', cents: 5 })).rejects.toMatchObject({ code: 'FAILED' });
  expect(warnings).toHaveBeenLastCalledWith(expect.stringContaining('no topic "mial"'), expect.anything());
  await ann.transfer({ to: 'mail', cents: 1 });
  await broker.drain();
  expect([await ann.balance(), await topics()]).toEqual([-1, ['mail', 'wallets']]);
  expect(await broker.messages('mail')).toHaveLength(1);
  for (const emitsTo of ['mail', [''], [{}]])
    expect(() => cluster.entity('other', { ...WALLET, emitsTo } as never)).toThrow('emitsTo');
});

it('moves no money with a call from a method', async () => {
  const { wallets, serve, ann, failures } = await startBank();
  await serve({
    async transfer(_self, { to, cents }) {
      await wallets.state(to);
      await wallets.of(to).deposit({ cents });
    },
  });
  await expect(ann.transfer({ to: 'bob', cents: 5 })).rejects.toMatchObject({ code: 'FAILED' });
  expect(`${failures}`).toContain('self.to');
  expect(await wallets.of('bob').balance()).toBe(0);
});

it.for(['live', 'late'])("counts a timer from its message's time: %s", async (mode) => {
  const { broker, cluster, send } = await startBank();
  const orders = cluster.entity('wallets', {
    state: z.array(z.string()).default([]),
    methods: { place: {}, pay: {}, expire: { internal: true } },
  });
  const serve = () =>
    orders.serve({
      place: (self) => self.timer('unpaid', { after: '15m' }).expire(),
      expire: (self) => void self.state.push('expired'),
      pay(self) {
        self.cancelTimer('unpaid');
        self.state.push('paid');
      },
    });
  const worker = await serve();
  if (mode === 'late') await worker.close();
  for (const key of ['ann', 'bob']) await send('{"send":"place"}', key);
  await broker.advance('14m');
  await send('{"send":"pay"}', 'ann');
  await broker.advance('2m');
  await send('{"send":"pay"}', 'bob');
  if (mode === 'late') await serve();
  await broker.advance('20m');
  expect([await orders.state('ann'), await orders.state('bob')]).toEqual([['paid'], ['expired', 'paid']]);
});

it('stores nothing for a read, and keeps the fields of newer workers', async () => {
  const { cluster, wallets, serve, ann, stored } = await startBank();
  await serve({
    transfer(self, { to, cents }) {
      self.state = to === 'nobody' ? undefined : { cents };
    },
  });
  expect([await ann.balance(), await stored(), await wallets.state('ann')]).toEqual([
    0,
    undefined,
    { cents: 0 },
  ]);
  await cluster.admin.subscriptions.setState('wallets', 'entity', 'ann', '{ "cents": 1, "level": 2 }');
  expect([await ann.balance(), await stored()]).toEqual([1, '{ "cents": 1, "level": 2 }']);
  await ann.deposit({ cents: 1 });
  expect(await stored()).toBe('{"cents":2,"level":2}');
  await ann.transfer({ to: 'bob', cents: 7 });
  expect(await stored()).toBe('{"cents":7,"level":2}');
  await ann.transfer({ to: 'nobody', cents: 1 });
  expect(await stored()).toBeUndefined();
});

it('gives each key its own copy of a default', async () => {
  const { cluster } = await startBank();
  const Cart = z.object({ items: z.array(z.string()) }).default({ items: [] });
  const carts = cluster.entity('carts', {
    state: z.object({ cart: Cart }).prefault({}),
    methods: { add: { output: z.int() }, empty: {} },
  });
  await carts.serve({
    add: (self) => self.state.cart.items.push(self.key),
    empty: (self) => void Object.assign(self, { state: {} }),
  });
  await carts.of('bob').empty();
  for (const key of ['ann', 'bob', 'eve']) expect(await carts.of(key).add()).toBe(1);
});

it('parks a key whose stored state does not fit, and never gives it the default', async () => {
  const { cluster, serve, ann } = await startBank();
  await serve();
  await ann.deposit({ cents: 1 });
  await cluster.admin.subscriptions.setState('wallets', 'entity', 'ann', '{"cents":"1"}');
  await expect(ann.balance(undefined, { timeout: '6m' })).rejects.toMatchObject({ code: 'GROUP_BLOCKED' });
});

it('throws for an effect after the end of its handler', async () => {
  const { cluster } = await startBank();
  const late: (() => unknown)[] = [];
  const wallets = cluster.entity('wallets', { ...WALLET, methods: { touch: {} } });
  await wallets.serve({ touch: (self) => void late.push(self.to('bob').touch, () => self.state) });
  await wallets.of('ann').touch();
  expect(late).toHaveLength(2);
  for (const effect of late) expect(effect).toThrow('await all work');
});

it('keeps the money of a transfer to a misspelt entity, or to a plain topic', async () => {
  const { cluster, serve, ann, warnings } = await startBank();
  await cluster.admin.topics.create({ name: 'mail' });
  await serve({
    transfer(self, { to, cents }) {
      self.state.cents -= cents;
      self.to(cluster.entity(to, WALLET), 'bob').credit({ cents });
    },
    balance(self) {
      self.emit('mail', { group: self.key, value: 'hello' });
      return self.state.cents;
    },
  });
  await ann.deposit({ cents: 5 });
  for (const to of ['walets', 'mail']) {
    await expect(ann.transfer({ to, cents: 5 })).rejects.toMatchObject({ code: 'FAILED' });
    expect(warnings).toHaveBeenLastCalledWith(
      expect.stringContaining(`no entity "${to}"`),
      expect.anything(),
    );
    expect(await ann.balance()).toBe(5);
  }
  expect((await cluster.admin.topics.list()).map(({ name }) => name).sort()).toEqual(['mail', 'wallets']);
});

it("refuses a field that the schema lacks, and keeps a newer worker's field", async () => {
  const { cluster, serve, ann, stored } = await startBank();
  await serve({
    transfer: (self, { to }) => void Object.assign(self.state, { payee: to === 'nobody' ? undefined : to }),
  });
  const refusal = { code: 'INVALID_RESULT', message: expect.stringContaining('payee') };
  await expect(ann.transfer({ to: 'bob', cents: 1 })).rejects.toMatchObject(refusal);
  expect(await stored()).toBeUndefined();
  await cluster.admin.subscriptions.setState('wallets', 'entity', 'ann', '{"cents":1,"level":2}');
  await expect(ann.transfer({ to: 'bob', cents: 1 })).rejects.toMatchObject(refusal);
  await ann.transfer({ to: 'nobody', cents: 1 });
  await ann.deposit({ cents: 1 });
  expect(await stored()).toBe('{"cents":2,"level":2}');
});

it('keeps a credit that overflows its target, until a wider schema can book it', async () => {
  const { broker, cluster, serve, send, ann } = await startBank();
  const state = z.object({ cents: z.int().max(9) }).default({ cents: 0 });
  const worker = await cluster.entity('wallets', { ...WALLET, state }).serve(HANDLERS);
  await send('{"send":"credit","input":{"cents":10}}');
  await broker.advance('1s');
  expect(await broker.parked()).toMatchObject([{ group: 'ann', reason: expect.stringContaining('cents') }]);
  await worker.close();
  await serve();
  await cluster.admin.groups.resolve('wallets', 'entity', 'ann', { type: 'retry' });
  expect(await ann.balance()).toBe(10);
});
