import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodeFileSystem } from '../../src/files/node-file-system.ts';
import { OwnedFiles } from '../../src/files/owned-files.ts';
import { FailingFiles } from '../support/failing-files.ts';
import { temporaryDirectory } from '../support/fixture.ts';

test('closes its files also if one of them fails, and leaves a reader alone', async () => {
  const directory = temporaryDirectory();
  const [first, second] = [join(directory, 'first'), join(directory, 'second')];
  const files = new FailingFiles(nodeFileSystem(), Number.POSITIVE_INFINITY);
  const owned = new OwnedFiles({
    ...files,
    create: async (path) => {
      const file = await files.create(path);
      return { ...file, close: () => file.close().then(() => Promise.reject(new Error('close fails'))) };
    },
  });
  await owned.files.create(first);
  await owned.files.create(second);
  const reader = await owned.files.open(first, 'read');
  await owned.close();
  expect(files.openPaths).toEqual([first]);
  expect(await reader.size()).toBe(0);
  await reader.close();
});

test('closes a file that was still opening, and creates no more', async () => {
  const directory = temporaryDirectory();
  const files = new FailingFiles(nodeFileSystem(), Number.POSITIVE_INFINITY);
  const owned = new OwnedFiles(files);
  const opening = owned.files.create(join(directory, 'early'));
  await owned.close();
  await expect(opening).rejects.toMatchObject({ code: 'closed' });
  await expect(owned.files.create(join(directory, 'late'))).rejects.toMatchObject({ code: 'closed' });
  expect(files.openPaths).toEqual([]);
  expect(readdirSync(directory)).toEqual(['early']);
});
