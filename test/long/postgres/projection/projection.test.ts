/** `PROJECTION_FILE=changes.ndjson.gz` uses a file of {@link FileChange}s in place of made-up ones. */
import { setTimeout as sleep } from 'node:timers/promises';
import { inbox } from 'seriatim/postgres';
import { expect, it, onTestFinished } from 'vitest';
import { until } from '../../../../scripts/lib/node-process.mjs';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { Program, WAIT_MILLISECONDS } from '../../../support/program.ts';
import { random } from '../../../support/random.mjs';
import { startPostgres } from '../../../support/servers.ts';
import { openPool } from '../open-pool.ts';
import { type FileChange, fileChanges, sendChanges } from './file-changes.ts';
import { CREATE_FILES, readFiles, wrongPaths } from './files-table.ts';

const VICTIMS = ['worker', 'leader', 'database', 'leader', 'database', 'worker'] as const;
/** A worker goes through a few batches in this time. */
const WORK_MILLISECONDS = 100;

/** The middle change of the file with the most changes. */
function busiestChange(changes: readonly FileChange[]): FileChange {
  const last = changes.reduce((most, change) => (change.seq > most.seq ? change : most));
  return changes.find(({ group, seq }) => group === last.group && seq >= last.seq / 2) as FileChange;
}

it('builds an exact table through kills of worker, leader and database, and a bad record stops only its group', async () => {
  const sound = fileChanges(process.env['PROJECTION_FILE']);
  const bad = busiestChange(sound);
  const changes = sound.map((change) => (change === bad ? { ...bad, at: 'no time' } : change));
  const waits = ({ group, seq }: FileChange): boolean => group === bad.group && seq >= bad.seq;

  const postgres = await startPostgres();
  onTestFinished(() => postgres.stop());
  const nodes = await ProcessCluster.start();
  onTestFinished(() => nodes.destroy());
  const pool = openPool({ connectionString: postgres.url });
  onTestFinished(() => pool.end());
  await inbox(pool).ensure();
  await pool.query(CREATE_FILES);
  await nodes.admin.topics.create({ name: 'changes' });
  await nodes.admin.subscriptions.create({ topic: 'changes', name: 'files' });
  const env = { DATABASE_URL: postgres.url, SERIATIM_ENDPOINTS: nodes.endpoints.join() };
  const startWorker = (): Program => Program.node('test/long/postgres/projection/worker-main.ts', env);
  let worker = startWorker();
  onTestFinished(async () => void (await worker.end('SIGKILL')));

  const sessions = async (condition: string): Promise<number[]> =>
    (await pool.query(`select pid from pg_stat_activity where ${condition}`)).rows.map(({ pid }) => pid);
  /** Resolves while the worker has these changes before it. */
  async function startWork(part: readonly FileChange[]): Promise<void> {
    const gate = await pool.connect();
    try {
      await gate.query('begin; lock table files');
      await sendChanges(nodes.cluster, 'changes', part);
      await until(
        'a batch',
        WAIT_MILLISECONDS,
        async () => (await sessions("wait_event = 'relation'")).length > 0,
      );
    } finally {
      gate.release(true);
    }
  }

  const partLength = Math.ceil(changes.length / VICTIMS.length);
  for (const [turn, victim] of VICTIMS.entries()) {
    const leader = await nodes.leaderOf('changes', 0);
    await startWork(changes.slice(turn * partLength, (turn + 1) * partLength));
    await sleep(random() * WORK_MILLISECONDS);
    if (victim === 'worker') {
      expect(await worker.end('SIGKILL'), worker.stderr).toBe('SIGKILL');
      worker = startWorker();
    } else if (victim === 'leader') {
      await nodes.kill(leader);
      await nodes.startAll();
    } else {
      await postgres.crash(await sessions('true'));
      // The pool may still have a connection to the killed server.
      await until('the database', WAIT_MILLISECONDS, async () => (await sessions('true')).length > 0);
    }
  }

  const waiting = changes.filter(waits).length;
  await until('the end of the work', 2 * WAIT_MILLISECONDS, async () => {
    const { partitions } = await nodes.admin.subscriptions.get('changes', 'files');
    const unsettled = partitions.reduce((sum, partition) => sum + partition.unsettled, 0);
    if (partitions.every(({ code }) => code === '') && unsettled <= waiting) return true;
    throw new Error(`${unsettled} messages are unsettled; the worker says:\n${worker.stderr.slice(-2_000)}`);
  });
  const applied = changes.filter((change) => !waits(change));
  expect(wrongPaths(await readFiles(pool), applied)).toEqual([]);
  const { groups } = await nodes.admin.subscriptions.get('changes', 'files', { topGroups: 10 });
  expect(groups.map(({ group, unsettled }) => [group, unsettled])).toEqual([[bad.group, waiting]]);
  await until('the failure of the bad record', WAIT_MILLISECONDS, async () => {
    const { why } = await nodes.admin.groups.get('changes', 'files', bad.group);
    return why.includes('"no time"');
  });
  expect([await worker.end('SIGKILL'), nodes.unexpectedEnds]).toEqual(['SIGKILL', []]);
  console.log(`${applied.length} of ${changes.length} changes are applied; ${waiting} wait in ${bad.group}`);
});
