/**
 * Fails a test file that leaves a file open. Node 26 would end the worker when it collects the
 * handle, perhaps during another test file, and Node 20 would only warn.
 */
import fs, { type FileHandle } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { afterAll, beforeEach, expect, vi } from 'vitest';

const { open } = fs;
/** The path of each file, and the test that opened it. */
const origins = new Map<FileHandle, string>();
let testName = 'before the tests';

fs.open = async (path, ...rest) => {
  const origin = `${path} (${testName})`;
  const handle = await open(path, ...rest);
  origins.set(handle, origin);
  return handle;
};
syncBuiltinESMExports();

beforeEach(({ task }) => {
  testName = task.name;
  for (const handle of origins.keys()) if (handle.fd === -1) origins.delete(handle);
});

afterAll(async () => {
  const left = (): string[] => [...origins].filter(([{ fd }]) => fd !== -1).map(([, origin]) => origin);
  try {
    // A stream closes its file a moment after it is destroyed.
    await vi.waitFor(() => expect(left(), 'files that are still open').toEqual([]), { timeout: 2_000 });
  } finally {
    fs.open = open;
    syncBuiltinESMExports();
    await Promise.allSettled([...origins.keys()].map((handle) => handle.close()));
  }
});
