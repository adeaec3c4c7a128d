/** A process can end right after it has begun to close. The nodes must still hear of that. */
import { execFile } from 'node:child_process';
import { expect, it } from 'vitest';
import { sharedCluster } from '../../support/shared-cluster.ts';
import { repository } from '../../support/source-files.ts';

const { admin, cluster, endpoints } = sharedCluster();
const JOBS: readonly string[] = [...'abcdefghijkl'];

/** Runs `ending` when all jobs run. Resolves with their attempts when the process has ended. */
function deploy(topic: string, ending: string): Promise<string> {
  const program = `
    import { writeSync } from 'node:fs';
    import { Cluster } from 'seriatim';
    const cluster = new Cluster({ endpoints: ${JSON.stringify(endpoints)} });
    const consumer = cluster.consumer({ topic: '${topic}', subscription: 'workers' });
    let running = 0;
    const job = ({ attempt }) => new Promise(() => {
      writeSync(1, String(attempt));
      if (++running === ${JOBS.length}) setTimeout(async () => { ${ending} });
    });
    consumer.run(job).catch(() => {});`;
  return new Promise((resolve) => {
    const options = { cwd: repository };
    execFile(process.execPath, ['--input-type=module', '-e', program], options, (_error, out) =>
      resolve(out),
    );
  });
}

const ENDINGS = [
  ['close and exit', 'await consumer.close({ timeout: 0 }); process.exit();', 1],
  ['close without time', 'await consumer.close({ timeout: 0 }); cluster.close();', 1],
  ['close and abort', 'consumer.close(); consumer.abort(); cluster.close();', 1],
  ['the close of the cluster', 'cluster.close();', 1],
  ['close and SIGKILL', "consumer.close(); setImmediate(() => process.kill(process.pid, 'SIGKILL'));", 1],
  ['SIGKILL alone', "process.kill(process.pid, 'SIGKILL');", 2],
  [
    'an uncaught exception and close',
    `process.on('uncaughtException', () => consumer.close({ timeout: 50 }).then(() => process.exit(1)));
     throw new Error('a bad message');`,
    2,
  ],
] as const;

it.each(ENDINGS.map(([name, ending, attempt], at) => ({ name, ending, attempt, topic: `closing-${at}` })))(
  'after $name, the jobs come as attempt $attempt',
  async ({ ending, attempt, topic }) => {
    await admin.topics.create({ name: topic, partitions: 3 });
    await admin.subscriptions.create({ topic, name: 'workers' });
    await using producer = cluster.producer();
    await Promise.all(JOBS.map((group) => producer.send(topic, { group, value: 'a long job' })));
    expect(await deploy(topic, ending)).toBe('1'.repeat(JOBS.length));
    expect(await deploy(topic, 'process.exit();')).toBe(`${attempt}`.repeat(JOBS.length));
  },
);
