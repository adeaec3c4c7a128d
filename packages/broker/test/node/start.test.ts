import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { META_SHARD } from '@seriatim/multiraft';
import type { Index, ReplicaId, Term } from '@seriatim/raft';
import { expect, it, onTestFinished } from 'vitest';
import { loadConfig } from '../../src/node/config/config.ts';
import { openStorage } from '../../src/node/disk/open-storage.ts';
import { startNode } from '../../src/node/start.ts';
import { openLog } from '../../src/runtime/log.ts';
import { RealClock } from '../../src/runtime/real-clock.ts';

it('a node does not start, and says why, when a newer build wrote its data', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-node-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const any = '127.0.0.1:0';
  const listen = ['--listen-client', any, '--listen-peer', any, '--listen-http', any];
  const config = loadConfig({
    arguments: ['--node-id', '1', '--data-directory', directory, '--peers', '1=127.0.0.1:7201', ...listen],
    environment: {},
  });
  const options = {
    config: { ...config, freeSpace: { produceBytesMin: 0, runBytesMin: 0 } },
    clock: new RealClock(),
    log: openLog('fatal', 1),
    onFault: (error: Error) => {
      throw error;
    },
  };
  const storage = await openStorage({ ...options, onSync: () => {} });
  await storage.takePart('c', 1);
  const term = 1 as Term;
  const command = Buffer.from([99, 1, ...Buffer.from('{"type":"reserveProducerIds","count":1}')]);
  const write = {
    shard: META_SHARD,
    replica: 1 as ReplicaId,
    hardState: { term, vote: 0 as ReplicaId },
    entries: [{ index: 1 as Index, term, type: 'command', data: command } as const],
    reset: null,
  };
  await new Promise<void>((durable) => storage.store.write(write, durable));
  await storage.store.close();

  await expect(startNode({ ...options, signal: AbortSignal.timeout(10_000) })).rejects.toThrow(
    'meta command has version 99, this build reads 1 to 2: upgrade this node',
  );
});
