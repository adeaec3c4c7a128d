import { chmodSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { META_SHARD } from '@seriatim/multiraft';
import type { ReplicaId, Term } from '@seriatim/raft';
import { expect, it, onTestFinished } from 'vitest';
import { loadConfig } from '../../../src/node/config/config.ts';
import { type NodeStorage, openStorage } from '../../../src/node/disk/open-storage.ts';
import { openLog } from '../../../src/runtime/log.ts';
import { RealClock } from '../../../src/runtime/real-clock.ts';

function writeMeta(storage: NodeStorage, replica: number): Promise<void> {
  const hardState = { term: 1 as Term, vote: 0 as ReplicaId };
  const write = { shard: META_SHARD, replica: replica as ReplicaId, hardState, entries: [], reset: null };
  return new Promise((durable) => storage.store.write(write, durable));
}

function setUp() {
  const dataDirectory = mkdtempSync(join(tmpdir(), 'seriatim-node-'));
  onTestFinished(() => rmSync(dataDirectory, { recursive: true }));
  const config = loadConfig({
    arguments: ['--node-id', '1', '--data-directory', dataDirectory, '--peers', '1=127.0.0.1:7201'],
    environment: {},
  });
  const open = (): Promise<NodeStorage> =>
    openStorage({
      config: { ...config, freeSpace: { produceBytesMin: 0, runBytesMin: 0 } },
      clock: new RealClock(),
      log: openLog('error', 1),
      onFault: (error) => {
        throw error;
      },
      onSync: () => {},
    });
  return { dataDirectory, open };
}

it('gives other users no rights on new or existing data, and leaves those of the group', async () => {
  const { dataDirectory, open } = setUp();
  const [journal, segments] = [join(dataDirectory, 'journal'), join(dataDirectory, 'segments')];
  await (await open()).store.close();
  const created = [journal, segments, ...readdirSync(journal).map((name) => join(journal, name))];
  expect(created.filter((path) => statSync(path).mode & 0o007)).toEqual([]);
  for (const path of [journal, segments]) chmodSync(path, 0o2775);
  // Below a private directory, the node need not own its folders.
  await (await open()).store.close();
  expect(statSync(journal).mode & 0o7777).toBe(0o2775);
  chmodSync(dataDirectory, 0o755);
  await (await open()).store.close();
  expect([journal, segments].map((path) => statSync(path).mode & 0o7777)).toEqual([0o2770, 0o2770]);
});

it('a node that lost its memory is known as formed again once it has its new meta replica, without a restart', async () => {
  const { open } = setUp();
  const before = await open();
  await before.takePart('c', 1);
  await writeMeta(before, 1);
  await before.store.close();
  const storage = await open();
  expect(storage.identity().type).toBe('formed');
  await storage.startOver();
  expect(storage.identity().type).toBe('lost');
  await writeMeta(storage, 7);
  expect(storage.identity().type).toBe('formed');
  await storage.store.close();
});
