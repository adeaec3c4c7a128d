/** The programs of docs/build/serve-requests.md with crashes and bad requests. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { save } from '../../support/saved-programs.ts';
import { repository } from '../../support/source-files.ts';

const page = readFileSync(join(repository, 'docs/build/serve-requests.md'), 'utf8');

async function startPrograms(cluster: ProcessCluster, options = '{ authorize }') {
  const edited = page.replaceAll("['127.0.0.1:7101']", JSON.stringify(cluster.endpoints));
  const programs = edited
    .replace('{ authorize }', options)
    .replace('listen(8080', 'listen(0')
    .matchAll(/^```js\n\/\/ (\S+)\n(.*?)^```$/gms);
  const { start } = save([...programs].map(([, name = '', code = '']) => [name, code]));
  const [bank, server] = [start('bank.mjs'), start('server.mjs')];
  await Promise.all([bank.printed('ready'), server.printed('port')]);
  const origin = `http://127.0.0.1:${/port (\d+)/.exec(server.stdout)?.[1]}`;
  const post = (account: string, key: string, body: string, { user = account, query = '' } = {}) =>
    fetch(`${origin}/${account}/book${query}`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', 'Idempotency-Key': key, user },
      body,
    });
  return { bank, server, post };
}

it('answers as the page says, and gives the same answers after a crash', async () => {
  const cluster = await ProcessCluster.start();
  onTestFinished(() => cluster.destroy());
  const requests = [
    ...page.matchAll(/curl localhost:8080\/(\w+)\/book .* 'Idempotency-Key: (.*?)' --json '(.*?)'\n(.*\n)/g),
  ];
  expect(requests).toHaveLength(3);
  for (let life = 0; life < 2; life++) {
    const { bank, server, post } = await startPrograms(cluster);
    for (const [, account = '', key = '', body = '', answer] of requests)
      expect(await (await post(account, key, body)).text()).toBe(answer);
    for (const query of ['', '?x=1'])
      expect((await post('ann', 'a', '{"cents":1}', { query })).status).toBe(409);
    expect((await post('ann', 'a', '{"cents":500}', { user: 'eve' })).status).toBe(403);
    expect((await post('', 'a', '{"cents":1}')).status).toBe(404);
    expect((await post('a'.repeat(5_000), 'a', '{"cents":1}')).status).toBe(400);
    for (const body of ['{"cents":"x"}', '{']) expect((await post('ann', 'a', body)).status).toBe(400);
    expect((await post('ann', 'c', `{"cents":${Number.MAX_SAFE_INTEGER}}`)).status).toBe(400);
    await Promise.all([bank.end('SIGKILL'), server.end('SIGKILL')]);
  }

  const { bank, post } = await startPrograms(cluster);
  // A call waits for a missing entity until its timeout.
  const impatient = await startPrograms(cluster, "{ authorize, timeout: '3s' }");
  await Promise.all([bank.end('SIGKILL'), impatient.bank.end('SIGKILL')]);
  const deposit = async (send = impatient.post) => (await send('eve', 'a', '{"cents":1}')).status;
  const waiting = deposit(post);
  for await (const _ of cluster.cluster.reader().read({ topic: 'accounts', group: 'eve' })) break;
  await cluster.admin.subscriptions.delete('accounts', 'entity');
  expect([await waiting, await deposit()]).toEqual([424, 503]);
  await cluster.admin.topics.delete('accounts');
  expect(await deposit()).toBe(503);
});

const VISITORS = 1_000;
const ACCOUNTS = 10;
const REQUESTS_PER_VISITOR = 3;
/** Each kind of bad request, by the code that it gets. */
const MISTAKES: [string, (note: string) => { key?: string; body?: string }][] = [
  ['INVALID_INPUT', (note) => ({ body: `{${note}` })],
  ['INVALID_INPUT', (note) => ({ body: JSON.stringify({ cents: note }) })],
  ['MESSAGE_TOO_LARGE', (note) => ({ body: JSON.stringify({ cents: 1, note: note.padEnd(1_100_000) }) })],
  ['INVALID_REQUEST', (note) => ({ key: note.padEnd(300, '-') })],
  ['ID_REUSED', () => ({ key: 'opening' })],
];

it('books each valid request of a crowd once, among bad requests and while a leader is killed', async () => {
  const nodes = await ProcessCluster.start();
  onTestFinished(() => nodes.destroy());
  const { bank, post } = await startPrograms(nodes);
  const accounts = Array.from({ length: ACCOUNTS }, (_, index) => `account-${index}`);
  for (const account of accounts) await (await post(account, 'opening', '{"cents":0}')).text();
  const { partition } = await nodes.cluster
    .producer()
    .send('accounts', { group: 'account-0', value: '{"send":"book","input":{"cents":0}}' });

  /** The answer to each valid request, by its amount, which no other request has. */
  const answers = new Map<number, string>();
  const counts = { answered: 0, refused: 0, atKill: 0, slowestMilliseconds: 0 };
  const visit = async (visitor: number): Promise<void> => {
    for (let round = 0; round < REQUESTS_PER_VISITOR; round++) {
      const cents = 1 + round * VISITORS + visitor;
      const note = `secret-${cents}`;
      const isBad = (Math.floor(visitor / ACCOUNTS) + round) % 10 === 0;
      const [code, spoil] = (isBad && MISTAKES[Math.floor(visitor / 100) % MISTAKES.length]) || [];
      const { key = note, body = JSON.stringify({ cents, note }) } = spoil?.(note) ?? {};
      const began = performance.now();
      const text = await (await post(`${accounts[visitor % ACCOUNTS]}`, key, body)).text();
      counts.slowestMilliseconds = Math.max(counts.slowestMilliseconds, performance.now() - began);
      if (isBad) {
        const message = expect.not.stringContaining('secret');
        expect(JSON.parse(text)).toEqual({ error: { code, message, outcome: 'not-applied', retry: false } });
        counts.refused++;
      } else answers.set(cents, text);
      if (++counts.answered !== VISITORS / 2) continue;
      await nodes.kill(await nodes.leaderOf('accounts', partition));
      counts.atKill = counts.answered;
    }
  };
  await Promise.all(Array.from({ length: VISITORS }, (_, visitor) => visit(visitor)));
  expect([answers.size, counts.refused]).toEqual([2_700, 300]);
  expect(counts.atKill).toBeLessThan(counts.answered);

  // The log gives the exact answer to each request, so no answer can have another's text.
  const balances = new Map<string, number>();
  const booked: [number, string][] = [];
  for await (const { group, value } of nodes.cluster.reader().read({ topic: 'accounts', untilEnd: true })) {
    const { cents } = JSON.parse(value.toString()).input;
    const balance = (balances.get(group) ?? 0) + cents;
    balances.set(group, balance);
    if (cents !== 0) booked.push([cents, `${balance}\n`]);
  }
  expect(booked.sort()).toEqual([...answers].sort());
  for (const account of accounts)
    expect(Number(await nodes.admin.subscriptions.state('accounts', 'entity', account))).toBe(
      balances.get(account),
    );

  // The page's worker never fails. This one puts a visitor's text into its error.
  await bank.end('SIGKILL');
  await using worker = nodes.cluster.consumer({ topic: 'accounts', subscription: 'entity', steps: true });
  worker.events.on('parked', () => {});
  void worker.run((message) => void message.reject(`the bank refused ${message.value}`));
  for (const note of ['secret-first', 'secret-second']) {
    const answer = await post('charity', note, JSON.stringify({ cents: 1, note }));
    expect([answer.status, await answer.json()]).toEqual([
      423,
      {
        error: {
          code: 'GROUP_BLOCKED',
          message: 'the request is stored, and waits for an operator',
          outcome: 'stored',
          retry: true,
        },
      },
    ]);
  }
  console.log(
    `${VISITORS} visitors, ${ACCOUNTS} accounts: ${booked.length} requests booked once, ${counts.refused} refused; ` +
      `leader killed after ${counts.atKill} answers; slowest answer ${Math.round(counts.slowestMilliseconds)} ms`,
  );
});
