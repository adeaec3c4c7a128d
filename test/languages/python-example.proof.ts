/** The producer and the worker of docs/python.md. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { until } from '../../scripts/lib/node-process.mjs';
import { seriatim } from '../support/command.ts';
import { ProcessCluster } from '../support/process-cluster.ts';
import { repository } from '../support/source-files.ts';
import { untilSettled } from '../support/subscriptions.ts';
import { buildPython, missing, PYTHON } from './toolchain.ts';

const program = join(repository, 'examples', 'python', 'payments.py');
const absent = missing(PYTHON);

it.skipIf(absent !== null)('books in order while a node dies, and parks a payment that fails', async () => {
  const cluster = await ProcessCluster.start();
  onTestFinished(() => cluster.destroy());
  const { endpoints, directory } = cluster;
  const command = async (words: string) => (await seriatim(endpoints, ...words.split(' '))).stdout;
  await command('topic create payments');
  await command('subscription create payments ledger --backoff 10ms');
  const [python = ''] = buildPython(directory);
  const env = { ...process.env, PYTHONPATH: directory, SERIATIM_ENDPOINTS: endpoints.join(',') };
  const send = () => promisify(execFile)(python, ['-B', program, 'send'], { env });
  const worker = spawn(python, ['-B', program, 'work'], { env, stdio: ['ignore', 'pipe', 'ignore'] });
  onTestFinished(() => void worker.kill('SIGKILL'));
  const closed = once(worker, 'close');
  let output = '';
  worker.stdout.on('data', (bytes: Buffer) => {
    output += bytes.toString();
  });

  const killed = until('a booking', 60_000, () => output !== '').then(() => cluster.kill(cluster.node(1)));
  await Promise.all([send().then(send), killed]);
  await untilSettled(endpoints, 'payments', 'ledger', 60_000);
  await command('produce payments --group broken --value nonsense');
  await until('a parked group', 60_000, async () =>
    (await command('group parked payments ledger')).includes('JSONDecodeError'),
  );
  worker.kill('SIGTERM');
  expect(await closed).toEqual([0, null]);

  // Messages that were being handled when the node died may come twice.
  const lines = [...new Set(output.split('\n'))];
  for (let account = 0; account < 5; account++) {
    const expected = Array.from({ length: 40 }, (_, at) => `account-${account} ${at + 1} ${(at % 20) + 1}`);
    expect(lines.filter((line) => line.startsWith(`account-${account} `))).toEqual(expected);
  }
});
