import type { ShardId } from '@seriatim/multiraft';
import type { Index, Term } from '@seriatim/raft';
import { expect, test } from 'vitest';
import type { NodeStore } from '../../src/node-store.ts';
import type { OpenedNodeStore } from '../../src/open-node-store.ts';
import { openNodeStore } from '../../src/open-node-store.ts';
import { encodePiece } from '../../src/segments/segment-copy.ts';
import * as library from '../mistakes/library.ts';
import { Machine } from '../mistakes/machine.ts';
import { FailingFiles } from '../support/failing-files.ts';
import { describeEntry, entries, REPLICA, SHARD, write } from '../support/fixture.ts';
import { meta } from '../support/reading.ts';

const RECEIVED = 8 as ShardId;
const UNFINISHED = 9 as ShardId;
const STATE = Buffer.from('state');

type Work = (opened: OpenedNodeStore, machine: Machine) => Promise<unknown>;

async function commit(store: NodeStore, from: number, to: number): Promise<void> {
  await write(store, entries(from, to, 300), { term: 1 });
  store.committed(SHARD, entries(from, to, 300), describeEntry);
}

const keepLog: Work = async ({ store }) => {
  await store.identity.update({ featureLevel: 10 });
  store.committed(SHARD, entries(9, 10, 300), describeEntry);
  for (let last = 16; last <= 34; last += 6) {
    await commit(store, last - 5, last);
    await store.checkpoint(SHARD, REPLICA, meta(last), [STATE]);
  }
  expect(store.statistics().journal.reusedFiles).toBeGreaterThan(0);
  await store.read(SHARD, 1 as Index, 1);
  for await (const _ of (await store.image(SHARD))?.chunks ?? []) break;
  await store.remove(SHARD);
};

/** Installs neither image, so the store still has their files when it closes. */
const receiveImages: Work = async ({ store }) => {
  await store.receiveImage(RECEIVED, REPLICA, meta(5)).abort();
  for (const shard of [RECEIVED, UNFINISHED]) {
    const writer = store.receiveImage(shard, REPLICA, meta(8));
    await writer.add(STATE);
    const head = { shard, first: 1 as Index, previousTerm: 0 as Term };
    const records = entries(1, 8, 300).map((entry) => ({ entry, description: describeEntry(entry) }));
    await writer.addRecords(encodePiece(head, records, 8 * 300));
    if (shard === RECEIVED) await writer.complete();
  }
};

const repairIndex: Work = async ({ store }, machine) => {
  store.connectReplicas({ ask: async function* () {} }, () => {});
  await new Promise<void>((resolve) => machine.options().clock.after(100, resolve));
};

/** Opens a store with data, works, and closes it. Returns whether operation `failing` was reached. */
async function runFailing(work: Work, descriptorsMax: number, failing: number): Promise<boolean> {
  const machine = new Machine(library, `open files ${failing}`);
  const { store } = await machine.open();
  await machine.wait(store.identity.joinCluster('cluster'));
  await machine.wait(commit(store, 1, 8));
  await machine.wait(store.checkpoint(SHARD, REPLICA, meta(8), [STATE]));
  await machine.wait(write(store, entries(9, 10, 300)));
  await machine.wait(store.close());
  if (work === repairIndex) machine.disk.unlink(machine.disk.paths('.index')[0] as string);

  const files = new FailingFiles(machine.files, failing);
  let onFault = (): void => {};
  const fault = new Promise<void>((resolve) => {
    onFault = resolve;
  });
  const live = async (): Promise<void> => {
    const opened = await openNodeStore(machine.options({ files, descriptorsMax, onFault }));
    if (opened.type === 'lost') return;
    await Promise.race([work(opened, machine), fault]).finally(() => opened.store.close());
  };
  await machine.wait(
    live().catch((error: unknown) => {
      if (!files.hasFailed) throw error;
    }),
  );
  await machine.run(100);
  expect(files.openPaths, `operation ${failing} failed`).toEqual([]);
  return files.hasFailed;
}

test.each([
  ['keeps a log', keepLog, 100],
  ['keeps a log with few descriptors', keepLog, 5],
  ['receives images', receiveImages, 100],
  ['repairs an index file', repairIndex, 100],
])('a store that %s leaves no file open, whichever operation fails', async (_, work, descriptorsMax) => {
  let failing = 1;
  while (await runFailing(work, descriptorsMax, failing)) failing++;
  expect(failing).toBeGreaterThan(50);
});
