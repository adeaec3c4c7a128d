import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, constants, openSync, readFileSync, readSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { temporaryDirectory } from '../../../../storage/test/support/fixture.ts';
import { forkWithLog, LOG_VARIABLE } from '../../../src/node/program/fork-with-log.ts';

const CHILD = `
  const { writeSync } = require('node:fs');
  writeSync(Number(process.env.${LOG_VARIABLE}), 'a line of the log\\n');
  writeSync(2, 'a crash');
`;

test('a child writes to the shared pipe, and leaves it non-blocking', async () => {
  const directory = temporaryDirectory();
  const [pipe, program] = [join(directory, 'pipe'), join(directory, 'child.cjs')];
  execFileSync('mkfifo', [pipe]);
  writeFileSync(program, CHILD);
  const descriptor = openSync(pipe, constants.O_RDWR | constants.O_NONBLOCK);
  onTestFinished(() => closeSync(descriptor));
  const flags = () => /^flags:.*/m.exec(readFileSync(`/proc/self/fdinfo/${descriptor}`, 'utf8'))?.[0];
  const before = String(flags());
  const lines: string[] = [];
  const child = forkWithLog(pathToFileURL(program), {}, { descriptor, write: (line) => lines.push(line) });
  expect(flags()).toBe(before);
  await once(child, 'close');
  expect(flags()).toBe(before);
  const bytes = Buffer.alloc(100);
  expect(bytes.toString('utf8', 0, readSync(descriptor, bytes))).toBe('a line of the log\n');
  expect(lines).toEqual(['a crash\n']);
});
