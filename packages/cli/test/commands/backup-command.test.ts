import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { run } from '../../src/program.ts';
import { Sink } from '../sink.ts';
import { serveSubscriptions } from './subscription-server.ts';

vi.mock('@seriatim/broker', () => ({
  createBackup: async () => ({
    timeMs: 1,
    topics: [],
    bytes: 0,
    transferredBytes: 0,
    repaired: [],
    deletedTopics: [],
  }),
}));

it.each([
  { names: ['holiday.jpg'], warns: true },
  { names: [], warns: false },
  { names: ['shards', 'lost+found'], warns: false },
  { names: ['manifest', 'shards', 'notes.txt'], warns: false },
])('backs up into a directory with $names (warning: $warns)', async ({ names, warns }) => {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-backup-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const name of names) writeFileSync(join(directory, name), '');
  const { server, endpoint } = await serveSubscriptions();
  onTestFinished(() => server.forceShutdown());
  const [stdout, stderr] = [new Sink(), new Sink()];
  const env = { SERIATIM_ENDPOINTS: endpoint };
  expect(await run(['backup', 'create', directory], { stdout, stderr, env })).toBe(0);
  expect(stderr.text.includes(`warning: ${directory} is not empty`)).toBe(warns);
});
