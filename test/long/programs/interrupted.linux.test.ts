/** A run that is interrupted leaves nothing behind. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { until } from '../../../scripts/lib/node-process.mjs';
import { freePorts } from '../../support/free-ports.ts';
import { repository } from '../../support/source-files.ts';

const isRunning = (pid: number): boolean => {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
};

it('a node ends when its starter is killed', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-interrupted-'));
  const [client, peer, http] = await freePorts(3);
  const starter = `
    import { localNodes } from '${join(repository, 'scripts/lib/local-cluster.mjs')}';
    const [node] = localNodes('${directory}', [${JSON.stringify({ client, peer, http })}]);
    node.start();
    console.log(node.pid);
    setInterval(() => {}, 1_000);`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', starter], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  try {
    const [line] = await once(child.stdout, 'data');
    const pid = Number(String(line));
    await until('the node to answer', 20_000, async () =>
      fetch(`http://127.0.0.1:${http}/livez`).then(
        ({ ok }) => ok,
        () => false,
      ),
    );
    expect(isRunning(pid)).toBe(true);
    child.kill('SIGKILL');
    await until('the end of the node', 10_000, async () => !isRunning(pid));
  } finally {
    child.kill('SIGKILL');
    rmSync(directory, { recursive: true, force: true });
  }
});
