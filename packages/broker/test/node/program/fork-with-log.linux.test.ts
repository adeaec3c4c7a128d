import { once } from 'node:events';
import { closeSync, constants, openSync, readFileSync, writeFileSync } from 'node:fs';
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

test('a child writes to the shared log, and leaves it non-blocking', async () => {
  const directory = temporaryDirectory();
  const [log, program] = [join(directory, 'log'), join(directory, 'child.cjs')];
  writeFileSync(program, CHILD);
  // A file keeps this mode just as a pipe does.
  const descriptor = openSync(log, constants.O_CREAT | constants.O_RDWR | constants.O_NONBLOCK);
  onTestFinished(() => closeSync(descriptor));
  const flags = () => /^flags:.*/m.exec(readFileSync(`/proc/self/fdinfo/${descriptor}`, 'utf8'))?.[0];
  const before = String(flags());
  const lines: string[] = [];
  const child = forkWithLog(pathToFileURL(program), {}, { descriptor, write: (line) => lines.push(line) });
  expect(flags()).toBe(before);
  await once(child, 'close');
  expect(flags()).toBe(before);
  expect(readFileSync(log, 'utf8')).toBe('a line of the log\n');
  expect(lines).toEqual(['a crash\n']);
});
