import { constants, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeFileSystem } from '../src/node-file-system.ts';
import { temporaryDirectory } from './support/fixture.ts';

test.runIf(process.platform === 'linux')('a durable file is open with O_DSYNC', async () => {
  const path = join(temporaryDirectory(), 'file');
  writeFileSync(path, '');
  const file = await nodeFileSystem().open(path, 'durable');
  const { dev, ino } = statSync(path);
  const descriptor = readdirSync('/proc/self/fd').find((one) => {
    const found = statSync(`/proc/self/fd/${one}`, { throwIfNoEntry: false });
    return found?.ino === ino && found.dev === dev;
  });
  const [, flags = ''] =
    /^flags:\s*(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${descriptor}`, 'utf8')) ?? [];
  await file.close();
  expect(Number.parseInt(flags, 8) & constants.O_DSYNC).toBe(constants.O_DSYNC);
});
