import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { seriatim } from '../../support/command.ts';
import { newCluster } from '../../support/restored-cluster.ts';
import { Application } from './application.ts';
import { SUBSCRIPTION, TOPIC } from './books.ts';

let nodes: Awaited<ReturnType<typeof newCluster>>;
let backup: string;

beforeEach(async () => {
  nodes = await newCluster([1]);
  await nodes.start([], []);
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-outbox-'));
  backup = join(directory, 'backup');
  return () => rmSync(directory, { recursive: true });
});

async function backUpCluster(): Promise<void> {
  expect(await seriatim(nodes.endpoints, 'backup', 'create', backup)).toMatchObject({ code: 0 });
}

async function restoreCluster(): Promise<void> {
  for (const node of nodes.nodes) {
    await node.kill();
    node.wipe();
  }
  await nodes.start([backup]);
}

/** `cp` keeps the owner of the files, which PostgreSQL checks. */
function replaceFiles(from: string, to: string): void {
  rmSync(to, { recursive: true, force: true });
  execFileSync('cp', ['-Rp', from, to]);
}

async function catchUp(application: Application): Promise<void> {
  await application.start('relay', 'worker');
  await application.drained();
}

it('a restored database sends its waiting rows again, and the inbox applies them once', () =>
  Application.run(nodes, async (application) => {
    const [applied, inFlight, waiting, afterBackup, afterRestore] = [1, 2, 3, 4, 5];
    await application.book('ann', applied);
    await catchUp(application);
    await application.killBeforeDelete(() => application.book('ann', inFlight));
    await application.killAll();
    await application.book('ann', waiting);
    await application.postgres.crash([], (files) => replaceFiles(files, backup));
    await application.book('ann', afterBackup);
    await catchUp(application);
    await application.killAll();

    await application.postgres.crash([], (files) => replaceFiles(backup, files));
    await nodes.admin.subscriptions.reset(TOPIC, SUBSCRIPTION, 'earliest');
    await application.book('ann', afterRestore);
    await catchUp(application);

    // The topic keeps the message of the transaction that the database has lost.
    expect(await application.books()).toEqual({
      source: { ann: [applied, inFlight, waiting, afterRestore] },
      topic: { ann: [applied, inFlight, waiting, afterBackup, waiting, afterRestore] },
      projection: { ann: [applied, inFlight, waiting, afterBackup, afterRestore] },
      wrongBalances: ['ann'],
    });
  }));

it('a restored cluster does not get a row again that its backup has', () =>
  Application.run(nodes, async (application) => {
    await application.start('relay');
    await application.killBeforeDelete(() => application.book('ann', 1, 2));
    await backUpCluster();
    await restoreCluster();
    await application.book('ann', 3);
    await catchUp(application);

    const all = { ann: [1, 2, 3] };
    expect(await application.books()).toEqual({
      source: all,
      topic: all,
      projection: all,
      wrongBalances: [],
    });
  }));

it('a restored cluster lacks only the rows that left the outbox after its backup', () =>
  Application.run(nodes, async (application) => {
    const [inBackup, afterBackup, inFlight, waiting] = [1, 2, 3, 4];
    await application.start('relay');
    await application.book('ann', inBackup);
    await application.sent();
    await backUpCluster();
    await application.book('ann', afterBackup);
    await application.sent();
    await application.killBeforeDelete(() => application.book('ann', inFlight));
    await application.book('ann', waiting);
    await application.start('worker');
    await application.settled();
    await application.killAll();

    await restoreCluster();
    await catchUp(application);

    const all = { ann: [inBackup, afterBackup, inFlight, waiting] };
    const topic = { ann: [inBackup, inFlight, waiting] };
    expect(await application.books()).toEqual({ source: all, topic, projection: all, wrongBalances: [] });
  }));
