import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { openNodeStore } from '../../src/open-node-store.ts';
import { entries, openWhole, storeOptions, temporaryDirectory, write } from '../support/fixture.ts';

const PAGE = 4_096;

interface Stopped {
  readonly directory: string;
  /** The only file of the journal. */
  readonly path: string;
  readonly bytes: Buffer;
  /** Where its last byte that is not zero lies. */
  readonly end: number;
}

/** A node that voted in term 3, wrote three entries and was stopped in order, at once. */
async function stopped(): Promise<Stopped> {
  const directory = temporaryDirectory();
  const { store } = await openWhole(directory);
  await write(store, entries(1, 2, 100), { term: 2, vote: 1 });
  await write(store, entries(3, 3, 100), { term: 3, vote: 2 });
  await store.close();
  const journal = join(directory, 'journal');
  const [name = ''] = readdirSync(journal);
  const path = join(journal, name);
  const bytes = readFileSync(path);
  return { directory, path, bytes, end: bytes.findLastIndex((byte) => byte !== 0) };
}

/** What the next start says: the vote and the last entry, or that the journal is lost. */
async function nextStart(directory: string): Promise<string> {
  const found = await openNodeStore(storeOptions(directory));
  if (found.type === 'lost') return 'lost';
  const [shard] = found.recovered;
  await found.store.close();
  return `term ${shard?.hardState.term} vote ${shard?.hardState.vote} last ${shard?.entries.at(-1)?.index}`;
}

const WHOLE = 'term 3 vote 2 last 3';

describe('a journal that lost its end', () => {
  test('is sound when nothing happened to it', async () => {
    expect(await nextStart((await stopped()).directory)).toBe(WHOLE);
  });

  test('is lost when it holds no readable frame', async () => {
    const { directory, path, bytes } = await stopped();
    writeFileSync(path, Buffer.concat([bytes.subarray(0, 512), Buffer.alloc(bytes.length - 512)]));
    expect(await nextStart(directory)).toBe('lost');
  });

  test('is lost when it holds no readable frame, also when the node was killed', async () => {
    const directory = temporaryDirectory();
    const { store } = await openWhole(directory);
    await write(store, entries(1, 2, 100), { term: 2, vote: 1 });
    const killed = temporaryDirectory();
    cpSync(directory, killed, { recursive: true });
    await store.close();
    const [name = ''] = readdirSync(join(killed, 'journal'));
    const path = join(killed, 'journal', name);
    writeFileSync(path, readFileSync(path).fill(0, 512));
    expect(await nextStart(killed)).toBe('lost');
  });

  test('never takes a vote or an entry back after an orderly stop, whichever bit is flipped', async () => {
    const { directory, path, bytes, end } = await stopped();
    for (let at = 0; at <= end; at += 37) {
      const copy = temporaryDirectory();
      cpSync(directory, copy, { recursive: true });
      const flipped = Buffer.from(bytes);
      flipped[at] = (flipped[at] ?? 0) ^ (1 << (at % 8));
      writeFileSync(path.replace(directory, copy), flipped);
      expect(['lost', WHOLE], `bit in byte ${at}`).toContain(await nextStart(copy));
    }
  });

  test('is lost when a page of zeros lies over the last frame and its proof', async () => {
    const { directory, path, bytes, end } = await stopped();
    const zeroed = Buffer.from(bytes);
    // The last frame and the empty one behind it, which proves it.
    zeroed.fill(0, end - (end % 512) - 512, end + PAGE);
    writeFileSync(path, zeroed);
    expect(await nextStart(directory)).toBe('lost');
  });
});
