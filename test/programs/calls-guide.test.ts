/** The programs of docs/build/serve-requests.md, saved and run as the page says. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../support/process-cluster.ts';
import { repository } from '../support/source-files.ts';
import { save } from './saved-guide.ts';

const page = readFileSync(join(repository, 'docs/build/serve-requests.md'), 'utf8');

it('passes its own test', async () => {
  expect(await save(page).run('bank.test.mjs')).toContain('pass 1');
});

it('answers as the page says, and gives the same answers after a crash', async () => {
  const cluster = await ProcessCluster.start();
  onTestFinished(() => cluster.destroy());
  const requests = [
    ...page.matchAll(/curl localhost:8080(\S+) -H 'Idempotency-Key: (.*?)' -d '(.*?)' +# (.*)/g),
  ];
  expect(requests).toHaveLength(3);
  const { start } = save(page, cluster.endpoints);
  for (let life = 0; life < 2; life++) {
    const bank = start('bank.mjs', { PORT: '0' });
    await bank.printed('port');
    const origin = `http://127.0.0.1:${/port (\d+)/.exec(bank.stdout)?.[1]}`;
    const post = (path: string, key: string, body: string) =>
      fetch(origin + path, { method: 'POST', headers: { 'Idempotency-Key': key }, body });
    for (const [, path = '', key = '', body = '', answer] of requests)
      expect(await (await post(path, key, body)).text()).toBe(answer);
    for (const body of ['{"cents":1}', '{"cents":"x"}', '{'])
      expect((await post('/ann', 'a', body)).status).toBe(400);
    await bank.end('SIGKILL');
  }
});
