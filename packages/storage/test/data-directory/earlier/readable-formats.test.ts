import { join } from 'node:path';
import type { NodeId } from '@seriatim/multiraft';
import { expect, test } from 'vitest';
import {
  mayReuseJournalFiles,
  mayWriteExtracts,
} from '../../../src/data-directory/earlier/readable-formats.ts';
import { type Identity, writeIdentity } from '../../../src/data-directory/identity.ts';
import { nodeFileSystem } from '../../../src/files/node-file-system.ts';
import { readSmallFile } from '../../../src/files/small-file.ts';
import { temporaryDirectory } from '../../support/fixture.ts';

const fresh: Identity = {
  clusterId: '',
  node: 1 as NodeId,
  bootNumber: 1,
  joinedBoot: 0,
  journal: 5,
  journalBegun: false,
  lastFrame: 0,
  losses: [],
  peers: {},
};

test.each([
  [{}, { version: 1, reuses: false, extracts: false }],
  [{ membership: {} }, { version: 2, reuses: false, extracts: false }],
  [{ isConverted: true }, { version: 2, reuses: false, extracts: false }],
  [{ featureLevel: 8 }, { version: 3, reuses: true, extracts: false }],
  [{ featureLevel: 9 }, { version: 3, reuses: true, extracts: false }],
  [{ featureLevel: 10 }, { version: 4, reuses: true, extracts: true }],
])('a node whose identity has %j writes %j', async (fields, { version, reuses, extracts }) => {
  const identity = { ...fresh, ...fields };
  const files = nodeFileSystem();
  const directory = temporaryDirectory();
  await writeIdentity(files, directory, identity);
  const text = JSON.stringify({ version, ...identity });
  expect(await readSmallFile(files, join(directory, 'identity'))).toEqual({ type: 'found', text });
  expect(mayReuseJournalFiles(identity)).toBe(reuses);
  expect(mayWriteExtracts(identity)).toBe(extracts);
});
