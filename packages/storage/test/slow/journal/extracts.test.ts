/** A replica has stopped with a fault, and another one fills the journal. */
import type { ShardId } from '@seriatim/multiraft';
import type { Entry } from '@seriatim/raft';
import { expect, test } from 'vitest';
import { dumpJournal } from '../../../src/dump.ts';
import { scanJournalFile } from '../../../src/journal/journal-scan.ts';
import type { NodeStore } from '../../../src/node-store.ts';
import type { OpenedNodeStore } from '../../../src/open-node-store.ts';
import { JOURNAL_FILE_BYTES_MIN } from '../../../src/runtime/config.ts';
import * as library from '../../mistakes/library.ts';
import { DIRECTORY, Machine } from '../../mistakes/machine.ts';
import { CrashPoint, crashingFiles } from '../../support/crash.ts';
import { describeEntry, entries, entry, REPLICA, SHARD, smallConfig, write } from '../../support/fixture.ts';
import { chunksOf, meta } from '../../support/reading.ts';

const OTHER = 8 as ShardId;
const SECOND = 9 as ShardId;
const JOURNAL = `${DIRECTORY}/journal`;
const LOG = [...entries(1, 3, 2_100), ...entries(4, 6, 1_900, 2)];
const VOTE = { term: 2, vote: 5 };
/** A start leaves the entries on disk, and they don't fit into memory later either. */
const config = { ...smallConfig, replayBytesMax: 1_000, segmentBacklogBytesMax: 5_000 };
const BYTES_MAX = 32_768 + 2 * 8_192;

/** The image is at 1, and 5 is applied. A later file has replaced the entries from 4 on. */
async function faulty(featureLevel = 10, seed = 'machine') {
  const machine = new Machine(library, seed);
  const point = new CrashPoint(Number.POSITIVE_INFINITY);
  const faults: string[] = [];
  const onFault = ({ message }: Error) => faults.push(message);
  const { store } = await machine.open({ config, onFault, files: crashingFiles(machine.files, point) });
  const prepare = async () => {
    await store.identity.joinCluster('cluster');
    await store.identity.update({ featureLevel });
    await write(store, entries(1, 2), { shard: SECOND, term: 1 });
    for (const one of [...entries(1, 6, 2_100), ...LOG.slice(3)]) await write(store, [one], VOTE);
    store.committed(SHARD, LOG.slice(0, 5), describeEntry);
    await store.checkpoint(SHARD, REPLICA, meta(1), chunksOf('state'));
    await write(store, [], { shard: OTHER, term: 1 });
  };
  await machine.wait(prepare());
  for (const shard of [SHARD, SECOND]) store.noteFault(shard);
  return { machine, point, store, faults };
}

/** Each entry takes a journal file. */
async function fill(store: NodeStore, from = 1, to = from + 11): Promise<void> {
  for (const one of entries(from, to, 6_000)) {
    await write(store, [one], { shard: OTHER });
    store.committed(OTHER, [one], describeEntry);
    if (one.index % 2 === 0) await store.checkpoint(OTHER, REPLICA, meta(one.index), chunksOf('state'));
  }
}

/** Applies what is committed, and gives the whole log above the image. */
async function logOf({ store, recovered }: OpenedNodeStore, shard = SHARD): Promise<string[] | null> {
  const found = recovered.find((one) => one.shard === shard);
  if (found === undefined) return null;
  const log: Entry[] = [];
  for await (const piece of found.unread ?? []) {
    store.committed(shard, piece, describeEntry);
    log.push(...piece);
  }
  return texts([...log, ...found.entries]);
}

const texts = (log: readonly Entry[]): string[] =>
  log.map(({ index, term, data }) => `${index}/${term} ${Buffer.from(data)}`);

async function expectWhole(machine: Machine, opened: OpenedNodeStore): Promise<void> {
  expect(opened.warnings).toEqual([]);
  expect(opened.recovered.find(({ shard }) => shard === SHARD)).toMatchObject({ hardState: VOTE, commit: 5 });
  expect(await machine.wait(logOf(opened))).toEqual(texts(LOG.slice(1)));
  expect(await logOf(opened, SECOND)).toEqual(texts(entries(1, 2)));
}

function restart(machine: Machine): Promise<OpenedNodeStore> {
  machine.losePower();
  return machine.open({ config });
}

async function paths(machine: Machine, suffix = `-${SHARD}.extract`): Promise<string[]> {
  const names = await machine.wait(machine.files.list(JOURNAL));
  return names.filter((name) => name.endsWith(suffix)).map((name) => `${JOURNAL}/${name}`);
}

async function damage(machine: Machine, path: string, position: number): Promise<void> {
  const file = await machine.wait(machine.files.open(path, 'readWrite'));
  await machine.wait(file.write(position, [Buffer.from('damage')]));
}

test('the journal shrinks beside faulty replicas, and keeps their logs over several starts', async () => {
  const { machine, store } = await faulty();
  await machine.wait(fill(store));
  expect(store.statistics().journalFileBytes).toBeLessThan(BYTES_MAX);
  await machine.wait(fill((await restart(machine)).store, 13));
  await expectWhole(machine, await restart(machine));
  await expectWhole(machine, await machine.reopen());
});

test('the journal shrinks beside a replica that does not open, and it can open later', async () => {
  const { machine } = await faulty();
  const opened = await restart(machine);
  await machine.wait(fill(opened.store));
  expect(opened.store.statistics().journalFileBytes).toBeLessThan(BYTES_MAX);
  await expectWhole(machine, opened);
});

test('a replica keeps its files while it reads them, and not after it has failed halfway', async () => {
  const { machine } = await faulty();
  const { store, recovered } = await restart(machine);
  const pieces = recovered.find(({ shard }) => shard === SHARD).unread[Symbol.asyncIterator]();
  store.committed(SHARD, (await machine.wait(pieces.next())).value, describeEntry);
  await machine.wait(fill(store));
  expect(await paths(machine)).toEqual([]);
  await machine.wait(pieces.return());
  await machine.run(3_000);
  expect(store.statistics().journalFileBytes).toBeLessThan(BYTES_MAX);
  await expectWhole(machine, await restart(machine));
});

test('a disk that is too full for an extract copies the few entries of a faulty replica', async () => {
  const machine = new Machine(library);
  const files = Object.assign(machine.files, { freeBytes: async () => 2 * JOURNAL_FILE_BYTES_MIN + 2_000 });
  const full = { ...config, freeBytesRefuse: 1e6, freeBytesStop: 1e6 };
  const { store } = await machine.open({ config: full, files });
  await machine.wait(store.identity.joinCluster('cluster'));
  await machine.wait(store.identity.update({ featureLevel: 10 }));
  await machine.wait(write(store, entries(1, 2), { term: 1 }));
  await machine.wait(write(store, [], { shard: OTHER, term: 1 }));
  store.noteFault(SHARD);
  await machine.wait(fill(store));
  await machine.run(3_000);
  expect(await paths(machine)).toEqual([]);
  expect(store.statistics().journalFileBytes).toBeLessThan(BYTES_MAX);
  expect(await logOf(await restart(machine))).toEqual(texts(entries(1, 2)));
});

test('a node that may go back to an earlier release writes no extract', async () => {
  const { machine, store } = await faulty(9);
  await machine.wait(fill(store));
  expect(await paths(machine, '.extract')).toEqual([]);
});

test('a replica that works again replaces entries of its extracts, and an image removes them', async () => {
  const { machine, store } = await faulty();
  await machine.wait(fill(store));
  const second = await restart(machine);
  await machine.wait(logOf(second));
  await machine.wait(write(second.store, [entry(6, 20, 3)], { term: 3 }));
  second.store.noteFault(SHARD);
  await machine.wait(fill(second.store, 13));
  machine.losePower();
  const third = await machine.open({ config: { ...config, checkpointBytes: 1e6 } });
  expect(await machine.wait(logOf(third))).toEqual(texts([...LOG.slice(1, 5), entry(6, 20, 3)]));
  third.store.committed(SHARD, [entry(6, 20, 3)], describeEntry);
  expect(third.store.checkpointDue(SHARD)).toBe(true);
  await machine.wait(third.store.checkpoint(SHARD, REPLICA, meta(6, 3), chunksOf('state')));
  expect(await paths(machine)).toEqual([]);
  expect(await logOf(await restart(machine))).toEqual([]);
});

test.each(['kill', 'all', 'torn'] as const)(
  'a crash at any change of the disk loses nothing: %s',
  async (loss) => {
    for (let changes = 1, phase = ''; phase !== 'over'; changes++) {
      const { machine, point, store } = await faulty(10, `machine ${changes}`);
      point.limit = point.count + changes;
      const live = async () => {
        phase = 'filling';
        await fill(store, 1, 6);
        expect((await machine.files.list(JOURNAL)).join()).toContain('.extract');
        phase = 'removing';
        await store.remove(SHARD);
        phase = 'removed';
        await fill(store, 7, 8);
        phase = 'over';
      };
      await machine.wait(Promise.race([live(), point.died]));
      if (loss === 'kill') machine.killProcess();
      else machine.losePower(loss);
      // The start must not make a later loss of power harmful.
      await machine.open({ config });
      const opened = await restart(machine);
      const isKept = opened.store.has(SHARD);
      if (phase !== 'removing') expect(isKept).toBe(phase === 'filling');
      if (isKept) await expectWhole(machine, opened);
      else {
        await machine.run(3_000);
        expect(await paths(machine)).toEqual([]);
      }
    }
  },
);

test.each([
  ['a missing extract', '.extract', 'unlink'],
  ['a damaged extract', '.extract', 600],
  ['a missing list', 'extracts', 'unlink'],
  ['a damaged list', 'extracts', 20],
  ['a missing file after the extracts', '.journal', 'unlink'],
] as const)('%s counts as a lost journal', async (_, suffix, harm) => {
  const { machine, store } = await faulty();
  await machine.wait(fill(store, 1, 13));
  machine.killProcess();
  const [path] = await paths(machine, suffix);
  await (harm === 'unlink' ? machine.wait(machine.files.unlink(path)) : damage(machine, path, harm));
  const reason = expect.stringMatching(harm === 'unlink' ? /is missing/ : /is damaged/);
  expect(await machine.tryOpen()).toMatchObject({ type: 'lost', reason });
});

test('a file whose last frame is damaged is a fault, and gives no extract', async () => {
  const { machine, store, faults } = await faulty();
  const [oldest] = await paths(machine, '.journal');
  const { frames } = await machine.wait(scanJournalFile(machine.files, JOURNAL, 1, []));
  await damage(machine, oldest, frames.at(-1).position + 100);
  void fill(store);
  await machine.run(3_000);
  expect([faults, await paths(machine)]).toEqual([[expect.stringContaining(oldest)], []]);
});

test('a dump shows the entries of extracts', async () => {
  const { machine, store } = await faulty();
  await machine.wait(fill(store));
  const lines: string[] = [];
  const dump = async () => {
    for await (const line of dumpJournal(machine.files, DIRECTORY)) lines.push(line);
  };
  await machine.wait(dump());
  expect(lines.join('\n')).toMatch(/-7\.extract[\s\S]*entry shard 7 index 6 term 2/);
});
