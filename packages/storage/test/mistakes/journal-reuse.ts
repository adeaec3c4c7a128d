import { expect } from 'vitest';
import type { Loss, SimulatedFile } from '../../../testkit/src/simulation/simulated-file.ts';
import type { FileSystem } from '../../src/files/ports.ts';
import { decodeHead, FRAME_ALIGNMENT, type JournalHead } from '../../src/journal/journal-format.ts';
import { scanFrames } from '../../src/journal/journal-scan.ts';
import { CrashPoint, crashingFiles } from '../support/crash.ts';
import { entries } from '../support/fixture.ts';
import { cover, ENTRY_BYTES, journalPaths, openReusing, writeAndCover, writeEach } from '../support/reuse.ts';
import { Machine } from './machine.ts';
import type { Library, Mistake } from './mistake.ts';

const SPARES = 'journal/spare-files.ts';
const NEXT_SALT = '(old.salt + 1) >>> 0';
/** A torn write keeps other sectors each time. */
const LOSSES: readonly Loss[] = ['none', 'all', 'torn', 'torn'];

const headOf = (file: SimulatedFile): JournalHead => decodeHead(file.read(0, FRAME_ALIGNMENT)) as JournalHead;

/** Makes a durable write in two steps, so that a crash can come between them. */
function withSeparateSyncs(files: FileSystem): FileSystem {
  const open: FileSystem['open'] = async (path, mode) => {
    if (mode !== 'durable') return files.open(path, mode);
    const file = await files.open(path, 'readWrite');
    return { ...file, write: (position, parts) => file.write(position, parts).then(() => file.sync()) };
  };
  return { ...files, open };
}

/** The store opens with the entries up to `confirmed`, perhaps one more, and nothing else. */
async function expectEntries(machine: Machine, confirmed: number) {
  const { store, recovered } = await machine.open();
  const covered = recovered[0]?.image?.index ?? 0;
  const found = recovered[0]?.entries ?? [];
  const last = covered + found.length;
  expect([confirmed, confirmed + 1]).toContain(last);
  const texts = (some: typeof found): string[] => some.map(({ data }) => Buffer.from(data).toString());
  expect(texts(found)).toEqual(texts(entries(covered + 1, last, ENTRY_BYTES)));
  expect(journalPaths(machine, '.spare')).toEqual([]);
  return { store, last };
}

/** Releases two files and fills them again. Returns false if that ended before the crash. */
async function crashAtStep(library: Library, step: number, loss: Loss, seed: string): Promise<boolean> {
  const machine = new Machine(library, seed);
  const point = new CrashPoint(Number.POSITIVE_INFINITY);
  const files = withSeparateSyncs(crashingFiles(machine.files, point));
  // The steps count from the first release on.
  const rename: FileSystem['rename'] = (from, to) => {
    if (from.endsWith('.journal')) point.limit = Math.min(point.limit, point.count + step);
    return files.rename(from, to);
  };
  const store = await openReusing(machine, { files: { ...files, rename } });
  await machine.wait(writeEach(store, 1, 10));
  let confirmed = 10;
  const work = async (): Promise<void> => {
    await cover(store, 1, 10);
    for (; confirmed < 22; confirmed++) await writeEach(store, confirmed + 1, confirmed + 1);
  };
  await machine.wait(Promise.race([work(), point.died]));
  if (!point.dead) expect(store.statistics().journal.reusedFiles).toBe(2);
  machine.losePower(loss);
  const again = await expectEntries(machine, confirmed);
  await machine.wait(writeEach(again.store, again.last + 1, again.last + 1));
  machine.losePower();
  await expectEntries(machine, again.last + 1);
  return point.dead;
}

/** A killed node whose two newest files with frames are reused ones. */
async function killedAfterReuse(library: Library) {
  const machine = new Machine(library);
  const store = await openReusing(machine);
  await machine.wait(writeAndCover(store, 1, 16));
  await machine.wait(writeEach(store, 17, 27));
  machine.killProcess();
  const used = journalPaths(machine, '.journal').flatMap((path) => {
    const file = machine.disk.find(path);
    const { head, frames } = scanFrames(file.read(0, file.size), headOf(file), []);
    return frames.length === 0 ? [] : { path, file, head, frames };
  });
  expect(used.slice(-2).map(({ head }) => head.isReused)).toEqual([true, true]);
  return { machine, newest: used.at(-1) as (typeof used)[number] };
}

/** What the journal must keep true when it overwrites its released files. */
export const journalReuseMistakes: readonly Mistake[] = [
  {
    title: 'a crash at any step of reuse keeps what was confirmed, and brings no old frame back',
    check: async (library) => {
      for (let step = 1, hasCrashed = true; hasCrashed; step++) {
        for (const [i, loss] of LOSSES.entries())
          hasCrashed = await crashAtStep(library, step, loss, `${step}/${i}`);
      }
    },
    mutants: [
      { file: SPARES, find: NEXT_SALT, replace: 'old.salt' },
      { file: SPARES, find: 'isReused: true', replace: 'isReused: false' },
      {
        file: 'journal/journal-file.ts',
        find: 'await handle.sync();',
        replace: 'if (!head.isReused) await handle.sync();',
      },
      {
        file: 'journal/journal-file.ts',
        find: 'await handle.preallocate(bytes);',
        replace: 'if (!head.isReused) await handle.preallocate(bytes);',
      },
      {
        file: 'journal/journal-file.ts',
        find: 'await files.syncDirectory(directory);',
        replace: 'if (!head.isReused) await files.syncDirectory(directory);',
      },
      {
        file: 'journal/journal-file.ts',
        find: '  await handle.sync();\n  await files.rename(temporary, path);\n',
        replace:
          '  await files.rename(temporary, path);\n  await files.syncDirectory(directory);\n  await handle.sync();\n',
      },
      { file: 'journal/journal-scan.ts', find: 'head.isReused ? headerFrom', replace: 'false ? headerFrom' },
      { file: 'journal/journal.ts', find: ' || name.endsWith(SPARE_SUFFIX)', replace: '' },
    ],
  },
  {
    title: 'a file gets its new head only when its old name is gone for good',
    check: async (library) => {
      const machine = new Machine(library);
      const { files } = machine;
      const syncDirectory = files.syncDirectory.bind(files);
      const rename = files.rename.bind(files);
      const store = await openReusing(machine, { files });
      await machine.wait(writeEach(store, 1, 9));
      // The sync that ends the release is slow, and the power fails before the reuse ends.
      files.rename = async (from, to) => {
        if (from.endsWith('.spare')) return new Promise(() => {});
        await rename(from, to);
        if (!to.endsWith('.spare')) return;
        files.syncDirectory = () => {
          files.syncDirectory = syncDirectory;
          return new Promise(() => {});
        };
      };
      void cover(store, 1, 9);
      await machine.run(100);
      await machine.wait(writeEach(store, 10, 11));
      await machine.run(100);
      const heads = journalPaths(machine, '.spare').map((path) => headOf(machine.disk.find(path)));
      expect(heads.filter(({ isReused }) => isReused)).toHaveLength(1);
      machine.losePower();
      await expectEntries(machine, 11);
    },
    mutants: [{ file: SPARES, find: 'await this.#files.syncDirectory(this.#directory);', replace: '' }],
  },
  {
    title: 'a file never gets a salt that it had before, even if all random numbers are the same',
    check: async (library) => {
      const machine = new Machine(library);
      // The highest salt, so that the next one begins again at 0.
      const store = await openReusing(machine, { random: () => 1 - 2 ** -32 });
      const uses = new Map<SimulatedFile, Map<number, number>>();
      for (let n = 1; n <= 60; n++) {
        await machine.wait(writeAndCover(store, n, n));
        for (const path of journalPaths(machine, '.journal')) {
          const file = machine.disk.find(path);
          uses.set(file, (uses.get(file) ?? new Map()).set(headOf(file).file, headOf(file).salt));
        }
      }
      expect(Math.max(...[...uses.values()].map(({ size }) => size))).toBeGreaterThan(3);
      for (const salts of uses.values()) expect(new Set(salts.values()).size).toBe(salts.size);
      machine.losePower();
      await expectEntries(machine, 60);
    },
    mutants: [{ file: SPARES, find: NEXT_SALT, replace: '(old.salt ^ 1) >>> 0' }],
  },
  {
    title: 'damage to a confirmed frame of a reused file is a loss',
    check: async (library) => {
      for (const offset of [10, 700]) {
        const { machine, newest } = await killedAfterReuse(library);
        expect(newest.frames.length).toBeGreaterThan(1);
        newest.file.flip((newest.frames.at(-2)?.position ?? 0) + offset, 0);
        expect((await machine.tryOpen()).type).toBe('lost');
      }
    },
    mutants: [
      {
        file: 'journal/journal-scan.ts',
        find: 'headerFrom(bytes, end, head.salt) !== null',
        replace: 'false',
      },
      {
        file: 'journal/journal-scan.ts',
        find: 'if (later !== null)',
        replace: 'if (later !== null && !isReused)',
      },
    ],
  },
  {
    title: 'a reused file shows that the file after it is missing',
    check: async (library) => {
      const { machine, newest } = await killedAfterReuse(library);
      for (const path of journalPaths(machine, '.journal'))
        if (path >= newest.path) machine.disk.unlink(path);
      expect(await machine.tryOpen()).toMatchObject({ reason: expect.stringContaining('is missing') });
    },
    mutants: [{ file: 'journal/journal.ts', find: 'bytes - FRAME_ALIGNMENT)', replace: 'bytes)' }],
  },
  {
    title: 'a node that may still go back to an earlier program writes only files of version 1',
    check: async (library) => {
      const machine = new Machine(library);
      const { store } = await machine.open();
      await machine.wait(writeAndCover(store, 1, 16));
      expect(journalPaths(machine, '.spare')).toEqual([]);
      await machine.wait(writeEach(store, 17, 27));
      const versions = journalPaths(machine, '.journal').map((path) => machine.disk.find(path).read(4, 1)[0]);
      expect(new Set(versions)).toEqual(new Set([1]));
    },
    mutants: [
      {
        file: 'open-node-store.ts',
        find: 'mayReuseJournalFiles(this.#keeper.current)',
        replace: 'true',
      },
    ],
  },
];
