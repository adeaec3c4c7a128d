import type { ChildProcess } from 'node:child_process';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { existsSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ManualClock } from '../../../../testkit/test/support/manual-clock.ts';
import { StorageError } from '../../../src/files/ports.ts';
import { LevelIndexStore } from '../../../src/index-store/level-index-store.ts';

let root: string;
let directory: string;
let clock: ManualClock;
let store: LevelIndexStore;
let discards: string[];

const open = (): LevelIndexStore =>
  new LevelIndexStore({ directory, clock, onDiscarded: (reason) => discards.push(reason) });
const put = (key: string, value: string): Promise<void> => store.write([[key, Buffer.from(value)]]);
const read = async (...prefixes: string[]): Promise<string[]> =>
  (await store.read(prefixes)).map((bytes) => `${Buffer.from(bytes)}`);

async function reopen(): Promise<void> {
  await store.close();
  store = open();
}

async function expectFreshStart(): Promise<void> {
  await put('1/new', 'new');
  expect(await read('1/')).toEqual(['new']);
  expect([store.generation, discards.length]).toEqual([1, 1]);
}

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'seriatim-index-'));
  directory = join(root, 'index');
  clock = new ManualClock();
  discards = [];
  store = open();
});

afterEach(async () => {
  await store.close();
  rmSync(root, { recursive: true, maxRetries: 3 });
});

describe('an index in Level', () => {
  it('applies changes in the order of their calls, and keeps them after a restart', async () => {
    const puts = ['1/c', '1/b', '1/a', '2/a', '20/a'].map((key) => put(key, `(${key})`));
    await Promise.all([...puts, store.write([['1/b', null]]), store.clear('2/')]);
    await reopen();
    expect(await read('1/', '2/', '20/')).toEqual(['(1/a)(1/c)', '', '(20/a)']);
    expect(discards).toEqual([]);
  });

  it('makes no files until it is used, and refuses calls when it is closed', async () => {
    await store.clear('1/');
    await store.close();
    await expect(read('1/')).rejects.toThrow(StorageError);
    expect(existsSync(directory)).toBe(false);
  });

  it.each(['CURRENT', 'MANIFEST', '.ldb'])('begins again if its %s file is damaged', async (part) => {
    await put('1/old', 'old');
    await reopen();
    // LevelDB turns its log into a table when it opens.
    await read('1/');
    await reopen();
    for (const name of readdirSync(directory).filter((one) => one.includes(part))) {
      const path = join(directory, name);
      writeFileSync(path, Buffer.alloc(statSync(path).size));
    }
    await expect(read('1/')).rejects.toThrow(StorageError);
    await expectFreshStart();
  });

  it('begins again if its process is killed', async () => {
    const children: ChildProcess[] = [];
    const note = (message: unknown): unknown => children.push((message as { process: ChildProcess }).process);
    subscribe('child_process', note);
    const written = put('1/old', 'old');
    unsubscribe('child_process', note);
    await written;
    children[0]?.kill('SIGKILL');
    await expect(read('1/')).rejects.toThrow(StorageError);
    await expectFreshStart();
  });

  it('begins again if an answer takes 30 seconds', async () => {
    await put('1/old', 'old');
    const late = read('1/');
    clock.advance(29_000);
    expect(discards).toEqual([]);
    clock.advance(1_000);
    await expect(late).rejects.toThrow('no answer');
    await expectFreshStart();
  });

  it('refuses calls for a minute after two failures in a row', async () => {
    for (const reason of ['first', 'second']) store.discard(reason);
    await expect(read('1/')).rejects.toThrow(StorageError);
    clock.advance(60_000);
    expect(await read('1/')).toEqual(['']);
  });
});
