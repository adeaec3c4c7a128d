import { expect, test } from 'vitest';
import { SEGMENT_SUFFIX, segmentName } from '../../src/segments/segment.ts';
import * as library from '../mistakes/library.ts';
import { DIRECTORY, Machine } from '../mistakes/machine.ts';
import { describeEntry, entries, SHARD, smallConfig, write } from '../support/fixture.ts';

const LOG = entries(1, 40, 1_000);
const FIRST = segmentName(1, SEGMENT_SUFFIX);

/** A store that was killed with several segments and no image, and is open again. */
async function restarted(freeBytes: number) {
  const machine = new Machine(library);
  const config = { ...smallConfig, segmentBytes: 8_000, freeBytesRefuse: 2_000_000 };
  const before = await machine.open({ config });
  await machine.wait(write(before.store, LOG, { term: 1 }));
  before.store.committed(SHARD, LOG, describeEntry);
  await machine.run(2_000);
  machine.killProcess();
  const files = Object.assign(machine.files, { freeBytes: async () => freeBytes });
  const { store } = await machine.open({ config, files });
  const names = () => machine.wait(machine.files.list(`${DIRECTORY}/segments/${SHARD}`));
  return { machine, names, store };
}

test('a start leaves the segments above the image until the shard writes again', async () => {
  const { machine, names, store } = await restarted(2 ** 40);
  expect((await names()).length).toBeGreaterThan(4);
  store.committed(SHARD, LOG.slice(0, 3), describeEntry);
  await machine.run(2_000);
  expect(await names()).toEqual([FIRST]);
});

test('a start on a nearly full disk removes them at once', async () => {
  const { names } = await restarted(1_000_000);
  expect(await names()).toEqual([]);
});
