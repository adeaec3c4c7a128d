import { cpSync, rmSync } from 'node:fs';
import type { Index } from '@seriatim/raft';
import { describe, expect, test } from 'vitest';
import { ManualClock, REAL_TURNS } from '../../../../testkit/test/support/manual-clock.ts';
import { nodeFileSystem } from '../../../src/files/node-file-system.ts';
import { type FileSystem, StorageError } from '../../../src/files/ports.ts';
import type { ReplicaLinks } from '../../../src/segments/other-replicas.ts';
import { decodeQuestion, encodeQuestion } from '../../../src/segments/record-exchange.ts';
import { CrashPoint, crashingFiles } from '../../support/crash.ts';
import {
  describeEntry,
  entries,
  openWhole,
  SHARD,
  temporaryDirectory,
  write,
} from '../../support/fixture.ts';
import {
  contents,
  copyOf,
  END_OFFSET,
  everything,
  flip,
  inflict,
  LAST,
  links,
  useReplicas,
} from '../../support/replicas.ts';

const replicas = useReplicas();

describe('restoring a segment', () => {
  test('takes no records that do not follow from what is sound here', async () => {
    const directory = copyOf(replicas());
    inflict(directory, ([, second = '']) => flip(second, 64 + 56 + 4 + 10));
    const stranger = (await openWhole(temporaryDirectory())).store;
    await write(stranger, entries(1, LAST, 60, 2), { term: 2 });
    stranger.committed(SHARD, entries(1, LAST, 60, 2), describeEntry);
    const { store } = await openWhole(directory, { clock: new ManualClock(REAL_TURNS) });
    const events: string[] = [];
    // One record at a time: what comes behind it is from here again.
    const oneByOne: ReplicaLinks = {
      async *ask(shard, bytes) {
        const { question } = decodeQuestion(bytes);
        yield await stranger.answer(encodeQuestion(shard, Object.assign(question, { bytesMax: 1 })));
      },
    };
    store.connectReplicas(oneByOne, (event) => events.push(event));
    const before = contents(directory);
    await store.segments.readByOffset(SHARD, store.segments.segments(SHARD)[1]?.firstOffset ?? 0, 100);
    await expect.poll(() => events).toHaveLength(1);
    expect(events[0]).toMatch(/no other replica has them/);
    expect(contents(directory)).toEqual(before);
    await store.close();
    await stranger.close();
  });

  test('replaces no other segment if retention removes it meanwhile', async () => {
    const directory = copyOf(replicas());
    inflict(directory, (_segments, [first = '']) => rmSync(first));
    const files = nodeFileSystem();
    const { store } = await openWhole(directory, { files, clock: new ManualClock(REAL_TURNS) });
    const firsts = () => store.segments.segments(SHARD).map(({ firstIndex }) => firstIndex);
    const [, ...kept] = firsts();
    const { rename } = files;
    files.rename = (from, to) => {
      store.segments.removeBefore(SHARD, kept[0] as Index);
      return rename(from, to);
    };
    const events: string[] = [];
    store.connectReplicas(links(), (event) => events.push(event));
    await expect.poll(() => events).toHaveLength(1);
    expect(firsts()).toEqual(kept);
    await store.close();
    expect([...contents(directory).keys()].filter((name) => /\/0+1\./.test(name))).toEqual([]);
  });

  test('is done again after a crash, wherever that stopped it', async () => {
    for (let limit = 1; ; limit += 2) {
      const directory = copyOf(replicas());
      inflict(directory, ([, second = ''], [first = '', next = '']) => {
        flip(second, 64 + 56 + 4 + 10);
        rmSync(first);
        rmSync(next);
      });
      const point = new CrashPoint(limit);
      const opening = openWhole(directory, { files: crashingFiles(nodeFileSystem(), point) });
      const restoring = opening.then(async ({ store }) => {
        store.connectReplicas(links(replicas().sound), () => {});
        await expect.poll(() => store.statistics().damage.waiting, { interval: 1 }).toBe(0);
        return store;
      });
      const survivor = await Promise.race([restoring, point.died.then(() => null)]);
      await point.closeFiles();
      // Another directory: the process that died still has the lock on this one.
      const copy = temporaryDirectory();
      cpSync(directory, copy, { recursive: true });
      const { store } = await openWhole(copy);
      store.segments.expect(SHARD, 1 as Index, END_OFFSET);
      store.connectReplicas(links(replicas().sound), () => {});
      expect(await everything(store), `stopped at change ${limit}`).toEqual(replicas().genuine);
      await expect.poll(() => store.statistics().damage.waiting).toBe(0);
      expect(contents(copy), `stopped at change ${limit}`).toEqual(contents(replicas().template));
      await store.close();
      if (survivor === null) continue;
      expect(limit).toBeGreaterThan(20);
      return;
    }
  }, 60_000);

  test('gives a restored file its name only when all of it is durable', async () => {
    const directory = copyOf(replicas());
    inflict(directory, ([, second = ''], [, index = '']) => {
      rmSync(second);
      rmSync(index);
    });
    const sound = nodeFileSystem();
    const unsynced = new Set<string>();
    const renamed: string[] = [];
    const files: FileSystem = {
      ...sound,
      create: async (path) => {
        const file = await sound.create(path);
        const write = file.write.bind(file);
        const sync = file.sync.bind(file);
        return Object.assign(file, {
          write: (position: number, parts: readonly Uint8Array[]) => {
            unsynced.add(path);
            return write(position, parts);
          },
          sync: () => sync().then(() => void unsynced.delete(path)),
        });
      },
      rename: (from, to) => {
        if (from.includes('/segments/')) renamed.push(`${unsynced.has(from) ? 'too early: ' : ''}${to}`);
        return sound.rename(from, to);
      },
    };
    const { store } = await openWhole(directory, { files });
    store.connectReplicas(links(replicas().sound), () => {});
    await expect.poll(() => store.statistics().damage).toEqual({ found: 1, restored: 1, waiting: 0 });
    expect(renamed).toHaveLength(2);
    expect(renamed.join()).not.toMatch(/too early/);
    await store.close();
  });

  test.each(['create', 'write'] as const)(
    'waits for free space when the disk is full at a %s, and the node goes on',
    async (step) => {
      const directory = copyOf(replicas());
      inflict(directory, ([, second = ''], [, index = '']) => {
        rmSync(second);
        rmSync(index);
      });
      const sound = nodeFileSystem();
      let isFull = true;
      const failWhenFull = (path: string) => {
        if (isFull) throw new StorageError('noSpace', `${path}: no space left`);
      };
      const files: FileSystem = {
        ...sound,
        create: async (path) => {
          const isIndex = path.endsWith('.index.new');
          if (step === 'create' && path.endsWith('.segment.new')) failWhenFull(path);
          const file = await sound.create(path);
          const write = file.write.bind(file);
          return Object.assign(file, {
            write: async (position: number, parts: readonly Uint8Array[]) => {
              if (step === 'write' && isIndex) failWhenFull(path);
              await write(position, parts);
            },
          });
        },
      };
      const clock = new ManualClock(REAL_TURNS);
      const faults: Error[] = [];
      const events: string[] = [];
      const { store } = await openWhole(directory, { files, clock, onFault: (error) => faults.push(error) });
      store.connectReplicas(links(replicas().sound), (event) => events.push(event));
      await expect.poll(() => [...events, ...faults].join()).toMatch(/waits for free space/);
      expect([...contents(directory).keys()].filter((name) => name.endsWith('.new'))).toEqual([]);
      isFull = false;
      const later = () => {
        clock.jump(100);
        return store.statistics().damage;
      };
      await expect.poll(later, { interval: 1 }).toEqual({ found: 1, restored: 1, waiting: 0 });
      expect(faults).toEqual([]);
      expect(await everything(store)).toEqual(replicas().genuine);
      await store.close();
    },
  );

  test('comes later when no replica answers now, after pauses that grow', async () => {
    const directory = copyOf(replicas());
    inflict(directory, ([, second = '']) => rmSync(second));
    const clock = new ManualClock(REAL_TURNS);
    const { store } = await openWhole(directory, { clock });
    const asked: number[] = [];
    const unsure: ReplicaLinks = {
      async *ask(_shard, question) {
        asked.push(clock.now());
        yield asked.length < 5 ? null : await replicas().sound.answer(question);
      },
    };
    store.connectReplicas(unsure, () => {});
    const later = () => {
      clock.jump(100);
      return store.statistics().damage;
    };
    await expect.poll(later, { interval: 1 }).toEqual({ found: 1, restored: 1, waiting: 0 });
    const pauses = asked.slice(1, 5).map((time, i) => time - (asked[i] ?? 0));
    for (const [i, pause] of [500, 1_000, 2_000, 4_000].entries()) {
      expect(pauses[i]).toBeGreaterThanOrEqual(pause);
    }
    await store.close();
  });
});
