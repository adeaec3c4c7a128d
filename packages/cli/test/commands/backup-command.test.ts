import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { run } from '../../src/program.ts';
import { Sink } from '../sink.ts';
import { serveSubscriptions } from './subscription-server.ts';

vi.mock('@seriatim/broker', () => ({
  async verifyBackup(_location: string, { onProgress }: { onProgress(bytes: number): void }) {
    const now = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 6_000);
    onProgress(1_000);
    now.mockRestore();
    return { timeMs: 1, topics: [] };
  },
  createBackup: async () => ({
    timeMs: 1,
    topics: [],
    bytes: 0,
    transferredBytes: 0,
    repaired: [],
    deletedTopics: [],
    notes: [],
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

it.each([
  ...['7', '0d', '1w', ''].map((time) => ['create', `--keep=${time}`, 'with its unit']),
  ...['1h', '2027-01-31', '2027-01-31T09:00', '2027-02-30T09:00Z', '2027-13-01T09:00Z'].map((time) => [
    'verify',
    `--at=${time}`,
    'with its zone',
  ]),
])('refuses backup %s %s', async (command, option, advice) => {
  const [stdout, stderr] = [new Sink(), new Sink()];
  expect(await run(['backup', command, 'shop', option], { stdout, stderr, env: {} })).toBe(2);
  expect(stderr.text).toContain(advice);
});

it('shows the progress of a long run without a terminal', async () => {
  const [stdout, stderr] = [new Sink(), new Sink()];
  expect(await run(['backup', 'verify', 'shop', '--json'], { stdout, stderr, env: {} })).toBe(0);
  expect(stderr.text).toMatch(/^Read .* of the backup\n$/);
});
