import { describe, expect, test } from 'vitest';
import { dumpJournal } from '../../src/dump.ts';
import type { NodeStore } from '../../src/node-store.ts';
import * as library from '../mistakes/library.ts';
import { DIRECTORY, Machine } from '../mistakes/machine.ts';
import { entries, smallConfig, write } from '../support/fixture.ts';
import { indexes } from '../support/reading.ts';
import { cover, journalPaths, openReusing, writeAndCover, writeEach } from '../support/reuse.ts';

const { journalFileBytes: FILE_BYTES = 0, journalBytesMax: BYTES_MAX = 0 } = smallConfig;

/** A store that has written and released the entries up to `last`. */
async function withSpares(last: number): Promise<{ machine: Machine; store: NodeStore }> {
  const machine = new Machine(library);
  const store = await openReusing(machine);
  await machine.wait(writeAndCover(store, 1, last));
  expect(journalPaths(machine, '.spare').length).toBeGreaterThan(1);
  return { machine, store };
}

function sizes(machine: Machine, ending: '.journal' | '.spare'): number[] {
  return journalPaths(machine, ending).map((path) => machine.disk.find(path).size);
}

async function expectAfterPowerLoss(machine: Machine, from: number, to: number): Promise<void> {
  const { recovered } = await machine.reopen();
  expect(indexes(recovered[0]?.entries ?? [])).toEqual(indexes(entries(from, to)));
}

describe('spare files of the journal', () => {
  test('give a steady load all its files, and lack only their last sector', async () => {
    const { machine, store } = await withSpares(16);
    await machine.wait(writeAndCover(store, 17, 32));
    const known = new Set(machine.disk.paths('/journal/').map((path) => machine.disk.find(path)));
    for (let from = 33; from < 97; from += 16) await machine.wait(writeAndCover(store, from, from + 15));
    expect(machine.disk.paths('/journal/').filter((path) => !known.has(machine.disk.find(path)))).toEqual([]);
    expect(new Set(sizes(machine, '.spare'))).toEqual(new Set([FILE_BYTES - 512]));
    expect(store.statistics().journal.reusedFiles).toBeGreaterThanOrEqual(16);
  });

  test('stay within the limit of the journal and two more files', async () => {
    const { machine, store } = await withSpares(60);
    const { journal, journalFileBytes } = store.statistics();
    expect(journal.spareBytes).toBe(sizes(machine, '.spare').reduce((sum, size) => sum + size));
    expect(journal.spareBytes + journalFileBytes).toBeGreaterThan(BYTES_MAX);
    expect(journal.spareBytes + journalFileBytes).toBeLessThanOrEqual(BYTES_MAX + 2 * FILE_BYTES);
  });

  test('go before the disk is full enough to refuse messages', async () => {
    const { machine, store } = await withSpares(16);
    machine.disk.capacityBytes = machine.disk.usedBytes + BYTES_MAX;
    await machine.run(2_100);
    expect([journalPaths(machine, '.spare'), store.status()]).toEqual([[], 'ok']);
  });

  test('go at an orderly stop', async () => {
    const { machine, store } = await withSpares(16);
    await machine.wait(store.close());
    expect(journalPaths(machine, '.spare')).toEqual([]);
  });

  test.each<[string, (machine: Machine, path: string) => void]>([
    ['missing', ({ disk }, path) => disk.unlink(path)],
    ['damaged in their heads', ({ disk }, path) => disk.find(path).flip(35, 1)],
    ['empty', ({ disk }, path) => disk.find(path).truncate(0)],
    ['shorter', ({ disk }, path) => disk.find(path).truncate(3_000)],
  ])('do no harm if they are %s', async (_, damage) => {
    const { machine, store } = await withSpares(16);
    for (const path of journalPaths(machine, '.spare')) damage(machine, path);
    await machine.wait(writeEach(store, 17, 36));
    expect(journalPaths(machine, '.spare')).toEqual([]);
    await expectAfterPowerLoss(machine, 17, 36);
  });

  test('get the usual size again after one large frame', async () => {
    const machine = new Machine(library);
    const store = await openReusing(machine);
    for (const one of entries(1, 2, 12_000)) await machine.wait(write(store, [one], { term: 1 }));
    await machine.wait(cover(store, 1, 2, 12_000));
    expect(Math.max(...sizes(machine, '.spare'))).toBeGreaterThan(FILE_BYTES);
    await machine.wait(writeEach(store, 3, 14));
    expect(journalPaths(machine, '.spare')).toEqual([]);
    expect(Math.max(...sizes(machine, '.journal').slice(1))).toBe(FILE_BYTES);
    await expectAfterPowerLoss(machine, 3, 14);
  });

  test('leave old bytes that a dump does not show as a torn frame', async () => {
    const { machine, store } = await withSpares(16);
    await machine.wait(writeEach(store, 17, 26));
    await machine.wait(store.close());
    const lines: string[] = [];
    const dump = async (): Promise<void> => {
      for await (const line of dumpJournal(machine.files, DIRECTORY)) lines.push(line);
    };
    await machine.wait(dump());
    expect(lines.join('\n')).toMatch(/frames [1-9] reused/);
    expect(lines.join('\n')).not.toMatch(/torn|DAMAGED/);
  });
});
