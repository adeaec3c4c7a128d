/**
 * A ledger runs with a backup to a bucket every 10 s. A second ledger is deleted, and comes back
 * three backups later. Then all nodes are destroyed, and new ones are restored to three times.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { until } from '../../../scripts/lib/node-process.mjs';
import { seriatim, startSeriatim } from '../../support/command.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import type { Program } from '../../support/program.ts';
import { messagesOf } from '../../support/restored-cluster.ts';
import { BUCKET, S3Server } from '../../support/s3-server.ts';
import { Entry } from '../ledger/steps/account.ts';
import { audit, type Book } from '../ledger/steps/audit.ts';
import { createLedger, messageOf, readBooks } from '../ledger/steps/ledger.ts';
import { PATIENCE_MILLISECONDS, StepCluster } from '../ledger/steps/step-cluster.ts';

const LOCATION = `s3://${BUCKET}/bank`;
const [RUNNING, DELETED] = ['accounts', 'branch'];
const DELETED_TRANSFERS = 1_000;
const BATCH_TRANSFERS = 10;
const BATCH_PAUSE_MILLISECONDS = 10;

interface Backup {
  readonly timeMs: number;
  readonly droppedTopics: readonly string[];
  /** No more transfers had been sent when the backup was complete. */
  readonly transfersMax: number;
}

let s3: S3Server;
/** When each batch of the running ledger was acknowledged. */
const acknowledged: number[] = [];
let deletedBooks: readonly Book[];
let importedBooks: readonly Book[];
let backups: Record<'before the deletion' | 'without the topic' | 'after the import', Backup>;

const iso = ({ timeMs }: Backup): string => new Date(timeMs).toISOString();

beforeAll(async () => {
  s3 = await S3Server.start();
  for (const [name, value] of Object.entries(s3.env)) vi.stubEnv(name, value);
  await StepCluster.run({}, async (steps) => {
    for (const topic of [RUNNING, DELETED]) await createLedger(steps, topic);
    steps.startWorker('ledger', RUNNING);
    const worker = steps.startWorker('ledger', DELETED);
    await steps.send(DELETED, 0, DELETED_TRANSFERS, messageOf);
    await steps.drained(DELETED);
    await steps.killWorker(worker);
    deletedBooks = (await readBooks(steps, DELETED)).books;

    const ending = new AbortController();
    const args = ['backup', 'create', LOCATION, '--every', '10s', '--keep', '1d', '--json'];
    const schedule = startSeriatim(steps.nodes.endpoints, ...args);
    const mistake = deleteAndImport(steps, schedule).finally(() => ending.abort());
    await Promise.all([transfer(steps, ending.signal), mistake]).finally(() => schedule.end('SIGTERM'));
    expect(await schedule.ended, schedule.stderr).toBe(0);
  });
}, 300_000);
afterAll(() => s3?.stop());

async function transfer(steps: StepCluster, signal: AbortSignal): Promise<void> {
  for (let from = 0; !signal.aborted; from += BATCH_TRANSFERS) {
    await steps.send(RUNNING, from, from + BATCH_TRANSFERS, messageOf);
    acknowledged.push(Date.now());
    await sleep(BATCH_PAUSE_MILLISECONDS);
  }
}

async function deleteAndImport(steps: StepCluster, schedule: Program): Promise<void> {
  const { admin, endpoints } = steps.nodes;
  await steps.progress(RUNNING, ({ stored }) => stored > 2 * BATCH_TRANSFERS);
  const before = await nextBackup(schedule);
  await admin.topics.delete(DELETED);
  await nextBackup(schedule);
  const without = await nextBackup(schedule);
  await nextBackup(schedule);
  expect(backupsOf(schedule).flatMap(({ droppedTopics }) => droppedTopics)).toEqual([DELETED]);
  const imported = await seriatim(endpoints, 'backup', 'import', LOCATION, DELETED, '--at', iso(before));
  expect(imported.code, imported.stderr).toBe(0);
  importedBooks = await withImportedEntries(steps);
  const after = await nextBackup(schedule);
  backups = { 'before the deletion': before, 'without the topic': without, 'after the import': after };
}

const backupsOf = ({ stdout }: Program): Backup[] =>
  stdout
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line));

/** Waits for the first backup whose time is later than now. */
async function nextBackup(schedule: Program): Promise<Backup> {
  const now = Date.now();
  const find = () => backupsOf(schedule).find(({ timeMs }) => timeMs > now);
  await until('the next backup', PATIENCE_MILLISECONDS, async () => {
    if (find() === undefined) throw new Error(schedule.stderr);
    return true;
  });
  return { ...find(), transfersMax: (acknowledged.length + 1) * BATCH_TRANSFERS };
}

/** An import brings no states, so these books have the states from before the deletion. */
async function withImportedEntries({ nodes }: StepCluster): Promise<Book[]> {
  const messages = (await messagesOf(nodes.cluster, DELETED)).sort((a, b) => a.sequence - b.sequence);
  return deletedBooks.map((book) => ({
    ...book,
    entries: messages.filter(({ group }) => group === book.group).map(({ value }) => JSON.parse(`${value}`)),
  }));
}

/** Returns a directory with the data of three new nodes. */
async function restore(backup: Backup): Promise<string> {
  const keptIn = mkdtempSync(join(tmpdir(), 'seriatim-history-'));
  onTestFinished(() => rmSync(keptIn, { recursive: true, force: true }));
  const planned = await ProcessCluster.prepare({ keptIn });
  await planned.destroy();
  const results = planned.nodes.map(({ id, settings }) => {
    const file = join(keptIn, `${id}.json`);
    writeFileSync(file, JSON.stringify(settings));
    return seriatim([], 'backup', 'restore', LOCATION, '--at', iso(backup), '--config', file);
  });
  for (const { code, stderr } of await Promise.all(results)) expect(code, stderr).toBe(0);
  return keptIn;
}

/** Checks that the restored transfers are those of the backup's time, and returns their number. */
async function completeLastBatch(steps: StepCluster, backup: Backup): Promise<number> {
  const messages = await messagesOf(steps.nodes.cluster, RUNNING);
  const entries = messages.map(({ value }) => Entry.parse(JSON.parse(`${value}`)));
  const ids = new Set(entries.filter(({ type }) => type === 'transfer').map(({ id }) => id));
  const transfersMin = acknowledged.filter((time) => time < backup.timeMs).length * BATCH_TRANSFERS;
  const transfers = Math.ceil(ids.size / BATCH_TRANSFERS) * BATCH_TRANSFERS;
  expect(transfersMin).toBeGreaterThan(0);
  expect(ids.size).toBeGreaterThanOrEqual(transfersMin);
  expect(transfers).toBeLessThanOrEqual(backup.transfersMax);
  // One batch was under way, so the backup may have a part of it. The audit finds any other gap.
  for (let id = Math.max(transfersMin, transfers - BATCH_TRANSFERS); id < transfers; id++)
    if (!ids.has(id)) await steps.send(RUNNING, id, id + 1, messageOf);
  return transfers;
}

it('brings the deleted topic back into the running cluster', () => {
  expect(importedBooks).toEqual(deletedBooks);
  expect(audit(importedBooks, DELETED_TRANSFERS).problems).toEqual([]);
});

it.each([
  [
    'before the deletion',
    async (steps) => expect((await readBooks(steps, DELETED)).books).toEqual(deletedBooks),
  ],
  [
    'without the topic',
    async ({ nodes }) => expect(await nodes.admin.topics.list()).toMatchObject([{ name: RUNNING }]),
  ],
  ['after the import', async (steps) => expect(await withImportedEntries(steps)).toEqual(deletedBooks)],
] as const)(
  'restores a consistent ledger from the backup %s',
  async (name, checkDeleted) => {
    await StepCluster.run({ keptIn: await restore(backups[name]) }, async (steps) => {
      const transfers = await completeLastBatch(steps, backups[name]);
      const { unsettled } = await steps.progress(RUNNING);
      steps.startWorker('ledger', RUNNING);
      await steps.drained(RUNNING);
      expect(audit((await readBooks(steps, RUNNING)).books, transfers).problems).toEqual([]);
      await checkDeleted(steps);
      console.log(`${name}: ${transfers} transfers, ${unsettled} messages still to handle`);
    });
  },
  120_000,
);
