/** The programs of docs/build/serve-requests.md with crashes and bad requests. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { save } from '../../support/saved-programs.ts';
import { repository } from '../../support/source-files.ts';

const page = readFileSync(join(repository, 'docs/build/serve-requests.md'), 'utf8');

it('answers as the page says, and gives the same answers after a crash', async () => {
  const cluster = await ProcessCluster.start();
  onTestFinished(() => cluster.destroy());
  const requests = [
    ...page.matchAll(/curl localhost:8080(\S+) -H 'Idempotency-Key: (.*?)' -d '(.*?)'\n(.*)/g),
  ];
  expect(requests).toHaveLength(3);
  const edited = page.replaceAll("['127.0.0.1:7101']", JSON.stringify(cluster.endpoints));
  const programs = edited.replace('listen(8080', 'listen(0').matchAll(/^```js\n\/\/ (\S+)\n(.*?)^```$/gms);
  const { start } = save([...programs].map(([, name = '', code = '']) => [name, code]));
  for (let life = 0; life < 2; life++) {
    const [bank, server] = [start('bank.mjs'), start('server.mjs')];
    await Promise.all([bank.printed('ready'), server.printed('port')]);
    const origin = `http://127.0.0.1:${/port (\d+)/.exec(server.stdout)?.[1]}`;
    const post = (path: string, key: string, body: string) =>
      fetch(origin + path, { method: 'POST', headers: { 'Idempotency-Key': key }, body });
    for (const [, path = '', key = '', body = '', answer] of requests)
      expect(await (await post(path, key, body)).text()).toBe(answer);
    for (const body of ['{"cents":1}', '{"cents":"x"}', '{'])
      expect((await post('/ann', 'a', body)).status).toBe(400);
    await Promise.all([bank.end('SIGKILL'), server.end('SIGKILL')]);
  }
});
