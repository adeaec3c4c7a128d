/** A value arrives and stays as it was, or the request fails with the field's path. */
import { randomUUID } from 'node:crypto';
import { fetchHandler } from '@seriatim/client';
import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import { startBank, WALLET } from './bank.ts';

const ACCOUNT = '1234567890123456789';
const refusal = (code: string, text: string) => ({ code, message: expect.stringContaining(text) });

async function post(entity: Parameters<typeof fetchHandler>[0], method: string, body: string) {
  const handler = fetchHandler(entity, { authorize: () => true, timeout: '1s' });
  const headers = { 'content-type': 'application/json' };
  const response = await handler(new Request(`http://shop/ann/${method}`, { method: 'POST', headers, body }));
  return [response.status, (await response.text()).trim()];
}

describe('a generated default', () => {
  async function serveTeams(generate: () => string) {
    const bank = await startBank();
    const teams = bank.cluster.entity('wallets', {
      state: z.object({ code: z.string().default(generate), members: z.int().default(0) }).prefault({}),
      methods: {
        invite: { output: z.string() },
        join: { output: z.string() },
        fail: { output: z.int() },
        touch: {},
      },
    });
    await teams.serve({
      invite: (self) => self.state.code,
      join(self) {
        self.state.members++;
        return self.state.code;
      },
      fail: (self) => self.state.members + 0.5,
      touch() {},
    });
    return { ...bank, teams, team: teams.of('ann') };
  }

  it.for([
    ['invite', undefined],
    ['join', undefined],
    ['invite', '{"members":1,"level":2}'],
    ['join', '{"members":1,"level":2}'],
  ] as const)('stays as %s saw it in the state %s', async ([method, state]) => {
    const { cluster, teams, team, stored } = await serveTeams(randomUUID);
    await team.touch();
    if (state !== undefined) await cluster.admin.subscriptions.setState('wallets', 'entity', 'ann', state);
    const code = await team[method]();
    expect([(await teams.state('ann')).code, await team.invite()]).toEqual([code, code]);
    expect((await stored())?.includes('"level":2')).toBe(state !== undefined);
  });

  it('stays if it is a date, which changes only the next day', async () => {
    let today = '2030-01-01';
    const { team } = await serveTeams(() => today);
    await team.invite();
    today = '2030-01-02';
    expect(await team.invite()).toBe('2030-01-01');
  });

  it('stays if it is mostly the same', async () => {
    let count = 0;
    const { team, stored } = await serveTeams(() => (++count % 10 === 0 ? 'beta' : 'stable'));
    const code = await team.invite();
    expect(await stored()).toBe(`{"code":"${code}","members":0}`);
  });

  it('stays if it changes only after the start of the worker', async () => {
    let season = 'summer';
    const { team } = await serveTeams(() => season);
    season = 'autumn';
    await team.invite();
    season = 'summer';
    expect(await team.invite()).toBe('autumn');
  });

  it('is not stored by a refusal', async () => {
    const { team, stored } = await serveTeams(randomUUID);
    await expect(team.fail()).rejects.toMatchObject({ code: 'INVALID_RESULT' });
    expect(await stored()).toBeUndefined();
  });

  it('of an input or an output is the same for a repeat', async () => {
    const { cluster } = await startBank();
    const Id = z.string().default(randomUUID);
    const input = z.object({ id: Id });
    const output = z.object({ id: z.string(), slips: z.array(z.object({ slip: Id })) });
    const orders = cluster.entity('orders', {
      ...WALLET,
      methods: { place: { input, output }, draw: { output: Id } },
    });
    await orders.serve({ place: (_self, { id }) => ({ id, slips: [{}] }), draw: () => undefined });
    const { place, draw } = orders.of('a');
    expect(await place({}, { id: 'a' })).toEqual(await place({}, { id: 'a' }));
    expect(await draw(undefined, { id: 'b' })).toBe(await draw(undefined, { id: 'b' }));
  });
});

describe('a further field of an input', () => {
  const Line = z.object({ cents: z.int() });
  const Older = z.object({ lines: z.array(Line), note: z.string().default('') });
  const Newer = Older.extend({ lines: z.array(Line.extend({ currency: z.string().optional() })) });
  const DOLLARS = { lines: [{ cents: 1, currency: 'USD' }] };

  /** The state lists the inputs that `book` has got. */
  async function startBooks() {
    const bank = await startBank();
    const version = (input: z.ZodType) => {
      const books = bank.cluster.entity('wallets', {
        state: z.array(z.unknown()).default([]),
        methods: { book: { input }, pass: { input: z.unknown() } },
      });
      const serve = () =>
        books.serve({
          book: (self, given) => void self.state.push(given),
          pass(self, given) {
            self.to('sent').book(given);
            self.timer('later', { after: 1 }).book(given);
          },
        });
      return { books, serve, ann: books.of('ann') };
    };
    return { ...bank, version };
  }

  it.for([
    ['an object', Older],
    ['an asynchronous schema', Older.refine(async () => true)],
    ['a transformation', Older.transform(({ lines }) => lines.length)],
  ] as const)('waits for a new worker, if the old one has %s', async ([, schema]) => {
    const { broker, version, send } = await startBooks();
    const [older, newer] = [version(schema), version(Newer)];
    (await older.serve()).events.on('failed', () => {});
    const typo = { lines: [{ cents: 1, currency: 'USD', curency: 'EUR' }] };
    await expect(newer.ann.book(typo, { timeout: '1m' })).rejects.toMatchObject({ code: 'DEADLINE' });
    for (const type of ['call', 'send']) await send(JSON.stringify({ [type]: 'book', input: DOLLARS }), type);
    await broker.advance('10s');
    await newer.serve();
    await broker.advance('3m');
    for (const key of ['ann', 'call', 'send'])
      expect(await newer.books.state(key)).toEqual([{ ...DOLLARS, note: '' }]);
  });

  it('is refused with its path if no worker comes, and then at once', async () => {
    const { version } = await startBooks();
    const [older, newer] = [version(Older), version(Newer)];
    await older.serve();
    for (const timeout of ['6m', '1s'])
      await expect(newer.ann.book(DOLLARS, { timeout })).rejects.toMatchObject(
        refusal('INVALID_INPUT', 'lines.0.currency'),
      );
    expect(await older.books.state('ann')).toEqual([]);
  });

  it.for([Older, Newer])("blocks no key if the sender's schema lacks it too: %#", async (schema) => {
    const { broker, version } = await startBooks();
    const { books, ann } = version(Older);
    await version(schema).serve();
    const body = '{"lines":[{"cents":1,"curency":"EUR"}],"__proto__":{"a":1},"constructor":1}';
    expect(await post(books, 'book', body)).toEqual([200, 'null']);
    await ann.pass(JSON.parse(body));
    await broker.advance('1s');
    const booked = { lines: [{ cents: 1 }], note: '' };
    expect([await books.state('ann'), await books.state('sent')]).toEqual([[booked, booked], [booked]]);
  });

  it.for([
    z.object({ a_b: z.object({ c: z.int() }) }).transform(({ a_b }) => ({ d: a_b.c })),
    z.object({ a_b: z.unknown() }).transform(({ a_b }) => ({ d: a_b })),
    z.record(z.string(), z.unknown()).transform((fields) => Object.values(fields)),
  ])('is none if the schema renames it: %#', async (schema) => {
    const { version, call } = await startBooks();
    await version(schema).serve();
    expect(await call('{"call":"book","input":{"a_b":{"c":1}}}')).toEqual({});
  });

  it('is refused in a send if its schema is asynchronous', async () => {
    const { version } = await startBooks();
    const { serve, ann } = version(Older.refine(async () => true));
    (await serve()).events.on('failed', () => {});
    await ann.book(DOLLARS);
    await expect(ann.pass(DOLLARS)).rejects.toMatchObject(refusal('INVALID_RESULT', 'lines.0.currency'));
  });

  it('stays in the bytes of a call, so that a repeat of an earlier release gets its reply', async () => {
    const { broker, cluster, serve, ann } = await startBank();
    await serve();
    const value = '{"call":"deposit","input":{"a":[{"b":"1970-01-01T00:00:00.000Z","c":1.5}],"cents":5}}';
    const input = { cents: 5, a: [{ c: 1.5, b: new Date(0) }] };
    expect(await ann.deposit(input, { id: 'a' })).toBe(5);
    const repeat = await cluster.producer().call('wallets', 'entity', { group: 'ann', value }, { id: 'a' });
    expect(`${repeat}`).toBe('{"output":5}');
    expect((await broker.messages('wallets')).map((message) => `${message.value}`)).toEqual([value]);
  });

  it('waits whatever bytes the header of ignored fields has', async () => {
    const { broker, cluster, version } = await startBooks();
    const { books, serve } = version(Older);
    await serve();
    const value = JSON.stringify({ call: 'book', input: DOLLARS });
    for (const group of ['{', 'null', '{"lines":null}', '"lines"']) {
      const headers = [{ name: 'seriatim-ignored-fields', value: group }];
      await cluster.producer().send('wallets', { group, value, headers });
      await broker.advance('1s');
      expect(await books.state(group)).toEqual([]);
    }
  });
});

describe('a number with many digits', () => {
  async function serveAccounts(account: z.ZodType) {
    const bank = await startBank();
    const Payee = z.object({ account });
    const accounts = bank.cluster.entity('wallets', {
      state: z.object({ account: account.optional() }).default({}),
      emitsTo: ['payees'],
      methods: { pay: { input: Payee, output: Payee }, credit: { input: Payee }, look: { output: z.int() } },
    });
    const payees = bank.cluster.topic('payees', { schema: Payee });
    await accounts.serve({
      pay(self, payee) {
        self.state.account = payee.account;
        self.to('bob').credit(payee);
        self.timer('later', { after: 1 }).credit(payee);
        self.emit(payees, { group: self.key, value: payee });
        return payee;
      },
      credit: (self, payee) => void Object.assign(self.state, payee),
      look: (self) => Object.keys(self.state).length,
    });
    return { ...bank, accounts };
  }

  it('stays exact as a bigint in inputs, outputs, sends, timers, emits and states', async () => {
    const { broker, accounts, stored } = await serveAccounts(z.coerce.bigint());
    const payee = { account: BigInt(ACCOUNT) };
    const json = `{"account":${ACCOUNT}}`;
    expect(await accounts.of('ann').pay(payee)).toEqual(payee);
    expect(await post(accounts, 'pay', json)).toEqual([200, json]);
    await broker.advance('1s');
    expect([await stored(), await stored('bob'), await accounts.state('bob')]).toEqual([json, json, payee]);
    expect((await broker.messages('payees')).map(({ value }) => `${value}`)).toEqual([json, json]);
  });

  it('reaches a bigint and a text in one output', async () => {
    const { cluster } = await startBank();
    const output = z.object({ count: z.bigint(), name: z.string() });
    const methods = { look: { output } };
    const accounts = cluster.entity('wallets', { ...WALLET, methods });
    const count = BigInt(ACCOUNT);
    await accounts.serve({ look: () => ({ count, name: count as never }) });
    expect(await accounts.of('ann').look()).toEqual({ count, name: ACCOUNT });
  });

  it('stores a change in place of a state with a bigint', async () => {
    const { accounts } = await serveAccounts(z.coerce.bigint());
    for (const account of [BigInt(ACCOUNT), BigInt(ACCOUNT) + 1n, 1n]) {
      await accounts.of('ann').credit({ account });
      expect(await accounts.state('ann')).toEqual({ account });
    }
  });

  it('leaves a state with a bigint as it is stored, if a method only reads it', async () => {
    const { cluster, accounts, stored } = await serveAccounts(z.coerce.bigint());
    await accounts.of('ann').look();
    const json = `{ "account": ${ACCOUNT} }`;
    await cluster.admin.subscriptions.setState('wallets', 'entity', 'ann', json);
    expect([await accounts.of('ann').look(), await stored()]).toEqual([1, json]);
  });

  it.for([ACCOUNT, '0.12345678901234567890123', '0.10000000000000001', '-1.5E+999'])(
    'reaches a schema of text: %s',
    async (digits) => {
      const { accounts, call } = await serveAccounts(z.string());
      const [json, output] = [`{"account":${digits}}`, { account: digits }];
      expect(await call(`{"call":"pay","input":${json}}`)).toEqual({ output });
      expect(await post(accounts, 'pay', json)).toEqual([200, JSON.stringify(output)]);
    },
  );

  it.for([z.number(), z.coerce.number()])('is refused by a schema that rounds it: %#', async (schema) => {
    const { accounts, call, stored } = await serveAccounts(schema);
    const json = `{"account":${ACCOUNT}}`;
    const refused = refusal('INVALID_INPUT', 'account');
    expect(await call(`{"call":"pay","input":${json}}`)).toEqual({ refusal: refused });
    expect(await post(accounts, 'pay', json)).toEqual([400, expect.stringContaining('account')]);
    await expect(accounts.of('ann').pay({ account: BigInt(ACCOUNT) })).rejects.toMatchObject(refused);
    expect(await stored()).toBeUndefined();
    expect(await post(accounts, 'pay', `{"account":1,"trace":${ACCOUNT}}`)).toEqual([200, '{"account":1}']);
  });

  it.for([z.number(), z.coerce.number(), z.unknown()])(
    'is refused if a decimal would change: %#',
    async (schema) => {
      const { accounts, stored } = await serveAccounts(schema);
      for (const digits of ['0.12345678901234567890123', '1e-999', '1e999'])
        expect(await post(accounts, 'pay', `{"account":${digits}}`)).toEqual([
          400,
          expect.stringContaining('account'),
        ]);
      expect(await stored()).toBeUndefined();
      const json = '{"account":0.10000000000000001,"trace":0.12345678901234567890123}';
      expect(await post(accounts, 'pay', json)).toEqual([200, '{"account":0.1}']);
    },
  );
});
