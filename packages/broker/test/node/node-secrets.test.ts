import { execFileSync } from 'node:child_process';
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { hashToken } from '@seriatim/protocol';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ManualClock } from '../../../testkit/test/support/manual-clock.ts';
import { WatchedFiles } from '../../src/net/watched-files.ts';
import { NodeSecrets } from '../../src/node/node-secrets.ts';

const [OLD, NEW] = ['o'.repeat(32), 'n'.repeat(32)];

function prepare() {
  const folder = mkdtempSync(join(tmpdir(), 'seriatim-secrets-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const clock = new ManualClock();
  const after = vi.spyOn(clock, 'after');
  const files = new WatchedFiles(clock, () => {});
  const secrets = new NodeSecrets(files);
  const file = join(folder, 'secret');
  const look = async () => after.mock.lastCall?.[1]();
  /** Gives a function that looks at the files, and lists the secrets and the refused settings. */
  const watch = async () => {
    const known = await secrets.watchClusterSecret(file);
    return () => look().then(() => [...known().map(({ key }) => String(key)), ...files.refused]);
  };
  return { secrets, file, next: `${file}.next`, look, watch };
}

test('a rename makes the next cluster secret the only one', async () => {
  const { file, next, watch } = prepare();
  writeFileSync(file, OLD);
  const state = await watch();
  writeFileSync(next, `${NEW}\n`);
  expect(await state()).toEqual([OLD, NEW]);
  renameSync(next, file);
  expect(await state()).toEqual([NEW]);
});

test('an overwritten cluster secret stays in use until the new one is announced', async () => {
  const { file, next, watch } = prepare();
  writeFileSync(file, OLD);
  const state = await watch();
  writeFileSync(file, NEW);
  expect(await state()).toEqual([OLD, 'clusterSecretFile']);
  writeFileSync(next, NEW);
  expect(await state()).toEqual([NEW, NEW]);
});

test('two lines are one secret, and a bad successor does not prevent a start', async () => {
  const { file, next, watch } = prepare();
  const lines = `${OLD}\n${NEW}`;
  writeFileSync(file, lines);
  writeFileSync(next, 'short');
  const state = await watch();
  expect(await state()).toEqual([lines, 'clusterSecretFile']);
  rmSync(next);
  expect(await state()).toEqual([lines]);
});

test('a secret from a pipe is read once', async () => {
  const { file, watch } = prepare();
  execFileSync('mkfifo', [file]);
  const [state] = await Promise.all([watch(), writeFile(file, OLD)]);
  expect(await state()).toEqual([OLD]);
});

test('an empty admin token switches its successor off too', async () => {
  const { secrets, file, next, look } = prepare();
  writeFileSync(file, OLD);
  writeFileSync(next, NEW);
  await secrets.watchAdminToken(file);
  expect(secrets.adminHashes()).toEqual([OLD, NEW].map(hashToken));
  writeFileSync(file, '');
  await look();
  expect(secrets.adminHashes()).toEqual([]);
});
