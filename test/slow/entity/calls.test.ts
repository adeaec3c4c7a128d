import { CallError, Refusal } from '@seriatim/client';
import { expect, it } from 'vitest';
import { z } from 'zod';
import { HANDLERS, startBank, WALLET } from './bank.ts';

it('books a repeat once, even after 50 minutes and with its fields in another order', async () => {
  const { broker, wallets, serve, ann } = await startBank();
  await serve();
  expect(await ann.deposit({ cents: 500 })).toBe(500);
  await ann.transfer({ to: 'bob', cents: 200 }, { id: 'a' });
  await broker.advance('50m');
  await ann.transfer({ cents: 200, to: 'bob' }, { id: 'a' });
  await expect(ann.transfer({ to: 'eve', cents: 200 }, { id: 'a' })).rejects.toMatchObject({
    code: 'ID_REUSED',
  });
  const balances: Record<string, number> = {};
  for await (const { key, state } of wallets.states()) balances[key] = state.cents;
  expect(balances).toEqual({ ann: 300, bob: 200 });
});

it('refuses bad input before it sends, and the calls beside it succeed', async () => {
  const { broker, serve, ann } = await startBank();
  await serve();
  const deep = JSON.parse('['.repeat(30_000) + ']'.repeat(30_000));
  const inputs = [{ cents: -1 }, { cents: 1 / 0 }, { cents: 2n ** 60n }, undefined, { cents: 1, deep }];
  const calls = [...inputs.map((input) => ann.deposit(input as never)), ann.balance({ id: 'a' } as never)];
  const errors = Promise.all(calls.map((call) => call.catch((error) => error)));
  expect(await ann.deposit({ cents: 5 })).toBe(5);
  for (const error of await errors) expect(error).toMatchObject({ name: 'Refusal', code: 'INVALID_INPUT' });
  await expect(ann.deposit({ cents: 1 }, { key: 'a' } as never)).rejects.toThrow('no such option');
  expect(await broker.messages('wallets')).toHaveLength(1);
});

it('answers any bytes of another client, and parks nothing', async () => {
  const { broker, cluster, serve, call, warnings } = await startBank();
  await serve();
  await cluster.partitionProducer().send('wallets', 0, [{ value: '{"call":"balance"}' }]);
  for (const value of ['', 'null', '[]', '{"call":1}', Uint8Array.of(255), '{"call":"deposit"}'])
    expect(await call(value)).toMatchObject({ refusal: { code: 'INVALID_INPUT' } });
  for (const name of ['credit', 'then', 'constructor', '__proto__', 'x'.repeat(100_000)])
    expect(await call(`{"call":"${name}","input":{"cents":1}}`)).toMatchObject({
      refusal: { code: 'UNKNOWN_METHOD' },
    });
  expect(await call('{"call":"deposit","input":{"cents":5},"more":1}')).toEqual({ output: 5 });
  expect(await call('{"call":"transfer","input":{"cents":5,"to":"bob"}}')).toEqual({});
  expect(await broker.parked()).toEqual([]);
  expect(warnings).toHaveBeenCalledTimes(6);
});

it('applies each transformation once, also with asynchronous schemas', async () => {
  const { cluster, broker } = await startBank();
  const doubled = z
    .int()
    .default(1)
    .transform(async (value) => value * 2);
  const counters = cluster.entity('counters', {
    state: z
      .int()
      .default(0)
      .refine(async (value) => value < 100),
    methods: { add: { input: doubled, output: doubled }, pass: { input: z.number() } },
  });
  await counters.serve({
    add: async (self, amount) => (self.state += amount),
    pass(self, amount) {
      self.state = 0;
      self.to('b').add(amount);
    },
  });
  const counter = counters.of('a');
  expect([await counter.add(5), await counter.add()]).toEqual([20, 24]);
  await expect(counter.add(50)).rejects.toMatchObject({ code: 'INVALID_RESULT' });
  await expect(counter.pass(0.5)).rejects.toMatchObject({ code: 'INVALID_RESULT' });
  expect(await counters.state('a')).toBe(12);
  await counter.pass(3);
  await broker.drain();
  expect(await counters.state('b')).toBe(6);
});

it("ends a call at its timeout or signal while the input's schema hangs", async () => {
  const { broker, cluster } = await startBank();
  const input = z.int().refine(() => new Promise(() => {}));
  const { add } = cluster.entity('wallets', { ...WALLET, methods: { add: { input } } }).of('ann');
  const abort = new AbortController();
  const cancelled = add(1, { signal: abort.signal });
  abort.abort();
  await expect(cancelled).rejects.toMatchObject({ code: 'CANCELLED', outcome: 'not-applied' });
  const late = add(1, { timeout: '1s' }).catch((error) => error);
  await broker.advance('2s');
  expect(await late).toMatchObject({ code: 'DEADLINE', outcome: 'not-applied' });
});

it('refuses an input for which the schema throws, without the text of the exception', async () => {
  const { cluster, call, warnings } = await startBank();
  const methods = { link: { input: z.string().transform((text) => new URL(text)) } };
  await cluster.entity('wallets', { ...WALLET, methods }).serve({ link() {} });
  const refusal = { code: 'INVALID_INPUT', message: "the schema can't read the input of link" };
  expect(await call('{"call":"link","input":"nonsense"}')).toEqual({ refusal });
  expect(warnings).toHaveBeenCalledWith(expect.stringContaining('Invalid URL'), expect.anything());
});

it("reports a committed step, and no refusal, if the caller can't read the output", async () => {
  const { cluster, serve } = await startBank();
  await serve();
  const other = cluster.entity('wallets', { ...WALLET, methods: { balance: { output: z.string() } } });
  const error = await other
    .of('ann')
    .balance()
    .catch((thrown) => thrown);
  expect(error).toBeInstanceOf(CallError);
  expect(error.stepOutcome).toBe('committed');
});

it('lets a call wait for the first worker, and creates nothing for it', async () => {
  const { cluster, serve, ann } = await startBank();
  const missing = {
    code: 'UNKNOWN_TOPIC',
    outcome: 'not-applied',
    message: expect.stringContaining('serve()'),
  };
  await expect(ann.balance(undefined, { timeout: '2s' })).rejects.toMatchObject(missing);
  expect(await cluster.admin.topics.list()).toEqual([]);
  const abort = new AbortController();
  const cancelled = ann.deposit({ cents: 1 }, { signal: abort.signal }).catch(({ code }) => code);
  const early = ann.deposit({ cents: 5 });
  await cluster.sleep(1_100);
  abort.abort();
  await serve();
  expect([await cancelled, await early]).toEqual(['CANCELLED', 5]);
});

it('refuses a call whose handler keeps failing, and goes on', async () => {
  const { serve, ann, failures, warnings } = await startBank();
  await serve({
    deposit(self) {
      self.state.cents++;
      throw new TypeError('secret');
    },
  });
  const error = await ann.deposit({ cents: 1 }).catch((thrown) => thrown);
  expect(error).toBeInstanceOf(Refusal);
  expect(error).toMatchObject({ code: 'FAILED', message: expect.not.stringContaining('secret') });
  expect(failures).toHaveLength(1);
  expect(warnings).toHaveBeenCalledWith(expect.stringContaining('secret'), expect.anything());
  expect(await ann.balance()).toBe(0);
});

it('reports an invalid result as a failure, without a pause for its key', async () => {
  const { broker, serve, ann, failures } = await startBank();
  await serve({ balance: () => 0.5 });
  await expect(ann.transfer({ to: 'bob', cents: 1 })).rejects.toMatchObject({ code: 'NO_MONEY' });
  const began = broker.now;
  await expect(ann.balance()).rejects.toMatchObject({ code: 'INVALID_RESULT' });
  expect(failures).toMatchObject([{ code: 'INVALID_RESULT' }]);
  expect(broker.now - began).toBeLessThan(50);
});

it('answers a call in time behind twenty whose handler fails', async () => {
  const { serve, send, ann } = await startBank();
  await serve({ balance: () => Promise.reject(new TypeError('a bug')) });
  for (let at = 0; at < 20; at++) await send('{"call":"balance"}');
  expect(await ann.deposit({ cents: 1 })).toBe(1);
});

it('refuses a timer without a method, and a send with options', async () => {
  const { serve, ann } = await startBank();
  await serve({
    balance(self) {
      self.timer('later', { after: '1s' });
      return 0;
    },
    deposit(self, input) {
      Reflect.apply(self.to('bob').credit, undefined, [input, { after: '1h' }]);
      return 0;
    },
  });
  await expect(ann.balance()).rejects.toThrow('a timer has no method');
  await expect(ann.deposit({ cents: 1 })).rejects.toThrow('takes only its input');
});

it('parks no failing call, although its worker was away for longer than `retryFor`', async () => {
  const { broker, serve, ann, failures } = await startBank();
  const balance = (): never => {
    throw new TypeError('a bug');
  };
  const worker = await serve({ balance });
  await expect(ann.balance(undefined, { id: 'a', timeout: '50ms' })).rejects.toBeInstanceOf(CallError);
  await worker.close();
  expect(failures).toHaveLength(1);
  await broker.advance('2h');
  await serve({ balance });
  await expect(ann.balance(undefined, { id: 'a' })).rejects.toMatchObject({ code: 'FAILED' });
  expect(await ann.deposit({ cents: 1 })).toBe(1);
});

it('parks no failing call with a short `retryFor`', async () => {
  const { cluster } = await startBank();
  const wallets = cluster.entity('wallets', { ...WALLET, methods: { fail: {} }, retryFor: '50ms' });
  const worker = await wallets.serve({ fail: () => Promise.reject(new TypeError('a bug')) });
  worker.events.on('failed', () => {});
  await expect(wallets.of('ann').fail()).rejects.toMatchObject({ code: 'FAILED' });
});

it('refuses reserved names, misspelt fields and missing handlers', async () => {
  const { cluster, wallets, ann } = await startBank();
  const define = (methods: object) => () => cluster.entity('wallets', { ...WALLET, methods } as never);
  for (const name of ['then', 'toJSON', 'constructor', '__proto__', 'a-b', ''])
    expect(define({ [name]: {} })).toThrow('a name is a letter');
  expect(define({ credit: { internl: true } })).toThrow('methods.credit.internl: no such option');
  expect(define({ credit: z.int() })).toThrow('write { input }');
  await expect(wallets.serve({} as never)).rejects.toThrow('handlers.deposit');
  expect(['credit', 'constructor', 'then'].filter((name) => name in ann)).toEqual([]);
});

it('refuses a call that keeps killing its worker, and answers a slow one beside it', async () => {
  const { broker, wallets } = await startBank();
  let deaths = 0;
  const start = async () => {
    const worker = await wallets.serve({
      ...HANDLERS,
      balance: () => (deaths < 4 ? new Promise(() => {}) : 0),
      async deposit() {
        deaths++;
        void broker.crashConsumer(worker).then(start);
        return new Promise(() => {});
      },
    });
  };
  const slow = wallets.of('bob').balance(undefined, { timeout: '10m' });
  const killer = wallets.of('ann').deposit({ cents: 1 }, { timeout: '10m' });
  killer.catch(() => {});
  await start();
  await broker.advance('5m');
  await expect(killer).rejects.toMatchObject({ code: 'FAILED' });
  expect([deaths, await slow, await broker.parked()]).toEqual([5, 0, []]);
});
