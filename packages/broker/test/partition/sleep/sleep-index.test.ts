import { MemoryIndexStore, StorageError } from '@seriatim/storage';
import { describe, expect, it } from 'vitest';
import type { Setup } from '../setup.ts';
import { answered, find, pass, replica, type Services, send, sleep, withGroups } from './sleeping.ts';

const NEWEST = 'a3 b1 c2';

/** A leader whose groups have their records in three sleep commands. */
async function withIndex(first = 'abc') {
  const indexStore = new MemoryIndexStore();
  const setup = await withGroups('', { indexStore });
  for (const groups of [first, 'ac', 'a']) {
    for (const group of groups) await send(setup, { group });
    await sleep(setup);
  }
  return { setup, indexStore };
}

/** A replica that starts from an image of another one. */
async function restarted({ clock, partition, shard }: Setup, services: Services): Promise<Setup> {
  const setup = await replica(services);
  setup.clock.wall = clock.wall;
  Object.assign(setup.shard, { log: [...shard.log], committed: shard.committed, term: shard.term });
  setup.partition.state.restore([...partition.state.image()]);
  return setup;
}

/** The next read finds what is there at its call, and ends when the returned function is called. */
function delayRead(store: MemoryIndexStore): () => void {
  const read = store.read.bind(store);
  let finish = (): void => expect.fail('nothing was read');
  store.read = (prefixes) => {
    store.read = read;
    const values = read(prefixes);
    return new Promise((resolve) => {
      finish = () => resolve(values);
    });
  };
  return () => finish();
}

/** Asks a second time if the first look-up meets damage. */
function findAll(setup: Setup): Promise<string> {
  return answered(setup, find(setup, 'abcz')).catch((error: unknown) => {
    expect(error).toMatchObject({ code: 'NOT_READY' });
    return answered(setup, find(setup, 'abcz'));
  });
}

describe('the index of sleeping groups', () => {
  it('uses its stored tables after a restart', async () => {
    const { setup, indexStore } = await withIndex();
    let writes = 0;
    indexStore.write = async () => void writes++;
    expect(await findAll(await restarted(setup, { indexStore }))).toBe(NEWEST);
    expect([writes, indexStore.generation]).toEqual([0, 0]);
  });

  describe.each(['while the replica runs', 'before a restart'])('with damage %s', (when) => {
    it.each(['missing', 'flipped', 'zeroed', 'foreign'] as const)(
      'finds the newest records if any value is %s',
      async (kind) => {
        const { setup, indexStore: sound } = await withIndex();
        const other = (await withIndex('cza')).indexStore.values;
        let discards = 0;
        for (const [prefix, values] of sound.values) {
          for (const [key, value] of values) {
            const indexStore = new MemoryIndexStore();
            indexStore.values = structuredClone(sound.values);
            const copy = await restarted(setup, { indexStore });
            if (when === 'while the replica runs') await answered(copy, find(copy, 'y'));
            const damaged = {
              missing: null,
              flipped: value.map((byte, at) => (at === 3 ? byte ^ 1 : byte)),
              zeroed: new Uint8Array(value.length),
              foreign: other.get(prefix)?.get(key) ?? [...other.values()][0]?.values().next().value ?? null,
            };
            await indexStore.write([[key, damaged[kind]]]);
            expect(await findAll(copy), key).toBe(NEWEST);
            discards += indexStore.generation;
          }
        }
        expect(discards).toBeGreaterThan(0);
      },
    );
  });

  it('ignores the sound tables of another log', async () => {
    const { setup } = await withIndex();
    const { indexStore } = await withIndex('azc');
    expect(await findAll(await restarted(setup, { indexStore }))).toBe(NEWEST);
  });

  it('answers from memory while its store fails', async () => {
    const fail = () => Promise.reject(new StorageError('io', 'the disk is full'));
    const indexStore = Object.assign(new MemoryIndexStore(), { read: fail, write: fail });
    const { setup } = await withIndex();
    expect(await findAll(await restarted(setup, { indexStore }))).toBe(NEWEST);
  });

  it.each(['wakes', 'wakes and sleeps'])(
    'has the new record of a group that %s during a read of the store',
    async (what) => {
      const { setup, indexStore } = await withIndex();
      const finish = delayRead(indexStore);
      const found = find(setup, 'a');
      await send(setup, { group: 'a' });
      if (what !== 'wakes') await sleep(setup);
      finish();
      expect(await answered(setup, found)).toBe('a4');
      expect(indexStore.generation).toBe(0);
    },
  );

  it('has the new record of a group that wakes and sleeps during a read of the log', async () => {
    const { setup } = await withIndex();
    const { source } = setup;
    const command = source.command.bind(source);
    source.command = async (index) => {
      source.command = command;
      await send(setup, { group: 'a' });
      await sleep(setup);
      return command(index);
    };
    expect(await find(setup, 'a')).toBe('a4');
  });

  it('refuses while the log is unreadable, and recovers by itself', async () => {
    const setup = await restarted((await withIndex()).setup, {});
    setup.source.empty = true;
    await expect(findAll(setup)).rejects.toMatchObject({ code: 'NOT_READY' });
    setup.source.empty = false;
    await pass(setup, 1_000);
    expect(await findAll(setup)).toBe(NEWEST);
  });

  it('refuses at a follower that is behind', async () => {
    const setup = await replica();
    await expect(answered(setup, setup.partition.findGroups([Buffer.from('a')], 5))).rejects.toMatchObject({
      code: 'NOT_LEADER',
    });
  });

  it.each([
    ['lets another replica stand in', 0, { firstSequence: [4] }],
    ['does not believe a replica that is ahead', 1, { errors: [{ code: 'STALE_ROUTE' }] }],
  ])('%s during a build', async (_, ahead, expected) => {
    const { setup: other } = await withIndex();
    const indexStore = new MemoryIndexStore();
    delayRead(indexStore);
    const setup = await restarted(other, {
      indexStore,
      askOtherReplicas: async (names, applied) => ({
        ...(await other.partition.findGroups(names, 0)),
        applied: applied + ahead,
      }),
    });
    setup.shard.leadConfirmed();
    expect(await send(setup, { group: 'a' })).toMatchObject(expected);
  });
});
