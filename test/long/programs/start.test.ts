/** `npm start`, which README.md shows, with `--port N`. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { freePortRange } from '../../support/free-ports.ts';
import { repository } from '../../support/source-files.ts';

const data = mkdtempSync(join(tmpdir(), 'seriatim-start-'));
afterAll(() => rmSync(data, { recursive: true, force: true }));

function start(port: number) {
  const args = ['scripts/start.mjs', '--once', '--no-demo', '--data', data, '--port', `${port}`];
  return spawnSync(process.execPath, args, { cwd: repository, encoding: 'utf8' });
}

/** The ports for nodes and for HTTP are 100 and 200 higher. */
const freeFirstPort = (): Promise<number> => freePortRange(203);

it('starts the nodes at the given port, and later at other ports with the same data', async () => {
  const port = await freeFirstPort();
  expect(start(port).stdout).toContain('Ready: 3 nodes');
  expect(readFileSync(join(data, 'node-3', 'node.json'), 'utf8')).toContain(`127.0.0.1:${port + 2}`);
  expect(start(await freeFirstPort()).stdout).toContain('Ready: 3 nodes');
});

it('says in its last line why a node cannot start', async () => {
  writeFileSync(join(data, 'cluster-secret'), 'short');
  const { status, stderr } = start(await freeFirstPort());
  expect(stderr).toMatch(/^Node \d can't start: the cluster secret in .* has 5 characters.*\n$/);
  expect(status).toBe(1);
});

it('refuses a port that leaves no space for the others', () => {
  expect(start(65_334)).toMatchObject({ status: 2, stderr: expect.stringContaining('from 1 to 65333') });
});
