import { Cluster } from '@seriatim/client';
import { expect, it } from 'vitest';
import { z } from 'zod';
import { HANDLERS, startBank, WALLET } from './bank.ts';

const NEWER = { ...WALLET, methods: { ...WALLET.methods, bonus: WALLET.methods.deposit } };
const NEWER_HANDLERS = { ...HANDLERS, bonus: HANDLERS.deposit };

it('brings a new method to the one new worker among old ones', async () => {
  const { broker, cluster, serve, send } = await startBank();
  const newer = cluster.entity('wallets', NEWER);
  for (let old = 0; old < 3; old++) await serve();
  await newer.serve(NEWER_HANDLERS);
  const book = async (key: string): Promise<number> => {
    await send('{"send":"bonus","input":{"cents":1}}', key);
    return newer.of(key).bonus({ cents: 1 }, { timeout: '10s' });
  };
  expect(await book('alone')).toBe(2);
  const keys = Array.from({ length: 20 }, (_, at) => `key-${at}`);
  expect(await Promise.all(keys.map(book))).toEqual(keys.map(() => 2));
  expect(await broker.parked()).toEqual([]);
});

it('brings a state with a new value to a new worker', async () => {
  const { broker, cluster } = await startBank();
  const ordersWith = (...statuses: string[]) =>
    cluster.entity('orders', { state: z.enum(statuses), methods: { mark: { input: z.string() } } });
  const mark = (self: { state: string | undefined }, status: string): void => {
    self.state = status;
  };
  const [older, newer] = [ordersWith('paid'), ordersWith('paid', 'disputed')];
  const worker = await newer.serve({ mark });
  await newer.of('a').mark('disputed');
  await worker.close();
  await older.serve({ mark });
  await expect(older.of('a').mark('paid')).rejects.toMatchObject({ code: 'DEADLINE' });
  await newer.serve({ mark });
  await broker.advance('1m');
  expect([await newer.state('a'), await broker.parked()]).toEqual(['paid', []]);
});

it('lets an unknown call wait for minutes, however old it is', async () => {
  const { broker, cluster, serve, send, ann } = await startBank();
  await (await serve()).close();
  await send('{"call":"bonus","input":{"cents":1}}');
  await broker.advance('2h');
  await serve();
  await broker.advance('4m');
  await cluster.entity('wallets', NEWER).serve(NEWER_HANDLERS);
  expect(await ann.balance()).toBe(1);
});

it('lets a new method wait, although a misspelt one has waited in vain', async () => {
  const { broker, cluster, serve, send, call, ann } = await startBank();
  await serve();
  await send('{"call":"depsoit"}');
  await broker.advance('6m');
  expect(await call('{"call":"depsoit"}')).toMatchObject({ refusal: { code: 'UNKNOWN_METHOD' } });
  await send('{"call":"bonus","input":{"cents":1}}');
  await broker.advance('1m');
  await cluster.entity('wallets', NEWER).serve(NEWER_HANDLERS);
  expect(await ann.balance()).toBe(1);
});

it('names the unknown method that a key waits for, and lets an operator skip it', async () => {
  const { broker, cluster, serve, send, ann } = await startBank();
  await serve();
  await send('{"call":"depsoit"}');
  await broker.advance('10s');
  const { groups } = cluster.admin;
  expect(JSON.stringify(await groups.get('wallets', 'entity', 'ann'))).toContain('offers no method');
  await groups.resolve('wallets', 'entity', 'ann', { type: 'skip' });
  expect(await ann.balance(undefined, { timeout: '1s' })).toBe(0);
});

it('waits only twice for a stream of nonsense methods', async () => {
  const { broker, serve, send, call, ann } = await startBank();
  await serve();
  for (let at = 0; at < 20; at++) await send(`{"call":"nonsense${at}"}`);
  await broker.advance('10m');
  expect(await ann.balance()).toBe(0);
  expect(await call('{"call":"more"}')).toMatchObject({ refusal: { code: 'UNKNOWN_METHOD' } });
  await broker.advance('61m');
  await expect(call('{"call":"bonus"}')).rejects.toMatchObject({ code: 'DEADLINE' });
});

it('retries a send that no worker understands for `retryFor`, and then parks it', async () => {
  const { broker, cluster, serve, send, failures } = await startBank();
  await serve();
  expect(await cluster.admin.subscriptions.list()).toMatchObject([{ retryForMilliseconds: 3_600_000 }]);
  await cluster.admin.subscriptions.alter('wallets', 'entity', { retryFor: '10s' });
  await send('{"send":"bonus"}');
  await send('{"send":"credit","input":{"euros":1}}', 'bob');
  await broker.advance('9s');
  expect(await broker.parked()).toEqual([]);
  await broker.advance('5s');
  expect(await broker.parked()).toMatchObject([{ group: 'ann' }, { group: 'bob' }]);
  expect(failures).toHaveLength(2);
});

it('keeps the longer settings of a newer deploy, and changes nothing at a restart', async () => {
  const { cluster, serve, warnings } = await startBank();
  await serve();
  await cluster.entity('wallets', { ...WALLET, idWindow: '2h', retryFor: 'forever' }).serve(HANDLERS);
  const actions = await cluster.admin.subscriptions.listActions('wallets', 'entity');
  await serve();
  expect(await cluster.admin.subscriptions.listActions('wallets', 'entity')).toEqual(actions);
  expect(await cluster.admin.topics.list()).toMatchObject([{ idWindowMs: 7_200_000, retentionMs: 0 }]);
  expect(await cluster.admin.subscriptions.list()).toMatchObject([
    { retryForMilliseconds: Number.MAX_SAFE_INTEGER },
  ]);
  expect(warnings).not.toHaveBeenCalled();
});

it('rejects `closed` after a fatal error, and resolves it with the cluster', async () => {
  const { broker, cluster, serve } = await startBank();
  const other = new Cluster(broker.clientOptions);
  const { closed } = await other.entity('wallets', WALLET).serve(HANDLERS);
  other.close();
  await closed;
  const failure = (await serve()).closed.catch(({ code }) => code);
  await cluster.admin.subscriptions.delete('wallets', 'entity');
  await broker.advance('1m');
  expect(await failure).toBe('UNKNOWN_SUBSCRIPTION');
});

it('starts for the first time with calls and sends that already wait', async () => {
  const { cluster, serve, send, ann } = await startBank();
  await cluster.admin.topics.create({ name: 'wallets' });
  const waiting = ann.deposit({ cents: 1 });
  await send('{"send":"credit","input":{"cents":5}}');
  await Promise.all([serve(), serve()]);
  expect(await waiting).toBe(6);
});

it.for([
  ['latest', 0],
  ['earliest', 5],
] as const)('starts after a deletion only when somebody has chosen: %s', async ([start, cents]) => {
  const { broker, cluster, serve, ann } = await startBank();
  const { subscriptions } = cluster.admin;
  const worker = await serve();
  await ann.deposit({ cents: 5 });
  await worker.close();
  await subscriptions.delete('wallets', 'entity');
  await expect(serve()).rejects.toMatchObject({
    code: 'UNKNOWN_SUBSCRIPTION',
    message: expect.stringContaining('subscription create wallets entity --steps --from latest'),
  });
  expect(await subscriptions.list('wallets')).toEqual([]);
  await subscriptions.create({ topic: 'wallets', name: 'entity', steps: true, start });
  await serve();
  await broker.drain();
  expect(await ann.balance()).toBe(cents);
});

it('starts afresh after a deletion of the whole topic', async () => {
  const { cluster, serve, ann } = await startBank();
  const worker = await serve();
  await ann.deposit({ cents: 5 });
  await worker.close();
  await cluster.admin.subscriptions.delete('wallets', 'entity');
  await cluster.admin.topics.delete('wallets');
  await serve();
  expect(await ann.balance()).toBe(0);
});
