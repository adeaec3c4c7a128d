import { describe, test } from 'vitest';
import { fileSystemConformance, logStoreConformance } from '../src/conformance/index.ts';
import { nodeFileSystem } from '../src/files/node-file-system.ts';
import { openWhole, temporaryDirectory } from './support/fixture.ts';

const suite = { test: (name: string, run: () => Promise<void>) => void test(name, run) };

describe('the machine’s files', () => {
  fileSystemConformance(suite, async () => ({ files: nodeFileSystem(), directory: temporaryDirectory() }));
});

describe('NodeStore', () => {
  logStoreConformance(suite, async () => {
    const directory = temporaryDirectory();
    return {
      open: async () => {
        const { store, recovered } = await openWhole(directory);
        return { store, recovered, close: () => store.close() };
      },
    };
  });
});
