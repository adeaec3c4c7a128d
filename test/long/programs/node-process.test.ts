import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { endWithStarter, NodeProcess } from '../../../scripts/lib/node-process.mjs';
import { ownerOf } from '../../../scripts/lib/port-owner.mjs';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'seriatim-setpriv-'));
});
afterEach(() => rmSync(directory, { recursive: true }));

function program(script: string): string {
  const path = join(directory, 'setpriv');
  writeFileSync(path, `#!/bin/sh\n${script}\n`);
  chmodSync(path, 0o755);
  return path;
}

it('runs nodes under setpriv only where it can end them with their starter', () => {
  const current = program('shift 2; exec "$@"');
  expect(endWithStarter(current)).toEqual([current, '--pdeathsig', 'KILL']);
  expect(endWithStarter(program('echo "unrecognized option: $1" >&2; exit 1'))).toEqual([]);
  expect(endWithStarter(join(directory, 'none'))).toEqual([]);
});

it('names the process that uses a port, and takes it over only if it runs on the data of the node', async () => {
  const listen =
    "require('node:http').createServer().listen(0, '127.0.0.1', function () { console.log(this.address().port) })";
  const child = spawn(process.execPath, ['-e', listen], { stdio: ['ignore', 'pipe', 'inherit'] });
  const [port] = await once(child.stdout, 'data');
  const owner = ownerOf(Number(port));
  expect(owner).toEqual({ pid: child.pid, command: expect.stringContaining('createServer') });
  const node = new NodeProcess(1, directory, {});
  expect(node.adopt(owner?.pid)).toBe(false);
  writeFileSync(join(directory, 'node.pid'), `${child.pid}\n`);
  expect(node.adopt(owner?.pid)).toBe(true);
  expect(node.pid).toBe(child.pid);
  const ended = once(child, 'exit');
  expect(await node.stop()).toBe(true);
  expect(await ended).toEqual([null, 'SIGTERM']);
  expect(ownerOf(Number(port))).toBeUndefined();
});
