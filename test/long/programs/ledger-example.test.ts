/** The programs of examples/ledger, copied into a project and run as its README says. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { save } from '../../support/saved-programs.ts';
import { repository } from '../../support/source-files.ts';

const folder = join(repository, 'examples/ledger');
const programs = readdirSync(folder)
  .filter((name) => name.endsWith('.mjs'))
  .map((name) => [name, readFileSync(join(folder, name), 'utf8')] as const);

it('passes its own test', async () => {
  expect(await save(programs).run('ledger.test.mjs')).toContain('pass 1');
});

it('prints what its README says, and stays exact with a longer list and crashes', async () => {
  const cluster = await ProcessCluster.start();
  onTestFinished(() => cluster.destroy());
  const plain = save(programs, cluster.endpoints);
  await plain.run('feed.mjs');
  const first = plain.start('worker.mjs');
  expect(await plain.run('report.mjs')).toBe('ann 700\nbob 300\np1 paid\n');
  expect(await plain.run('balances.mjs')).toBe('ann 700\n');
  await first.end('SIGKILL');

  // Each 20th payment is never confirmed. The worker says when it has handled 300 messages.
  const ids = Array.from({ length: 600 }, (_, index) => `q${index}`);
  const more = ids
    .flatMap((id, index) => [
      { type: 'pay', id, to: 'bob', cents: 1 },
      ...(index % 20 === 0 ? [] : [{ type: 'confirm', id }]),
    ])
    .map((value) => ({ group: 'ann', value }));
  const slowly = `run(async (message, step) => {
    globalThis.runs = (globalThis.runs ?? 0) + 1;
    if (runs === 300) console.log('busy');
    if (runs > Number(process.env.RUNS_MAX)) await new Promise(() => {});
    await new Promise((resolve) => setTimeout(resolve, 1));
    book(message, step);
  })`;
  const edited = (code: string): string =>
    code
      .replace('\n];', `...${JSON.stringify(more)}];`)
      .replace('15 * 60_000', '5_000')
      .replace('run(book)', slowly);
  const { start, run } = save(
    programs.map(([name, code]) => [name, edited(code)]),
    cluster.endpoints,
  );
  await run('feed.mjs');
  for (const killsNodes of [false, true]) {
    // A late kill must leave enough work for the next worker.
    const worker = start('worker.mjs', { RUNS_MAX: '400' });
    await worker.printed('busy');
    await Promise.all([worker.end('SIGKILL'), killsNodes && cluster.killAll()]);
  }
  await cluster.startAll();
  start('worker.mjs');
  await run('feed.mjs');
  const receipts = ids.map((id, index) => `${id} ${index % 20 === 0 ? 'expired' : 'paid'}`);
  const lines = (await run('report.mjs')).trim().split('\n');
  expect(lines.sort()).toEqual(['ann 130', 'bob 870', 'p1 paid', ...receipts].sort());
});
