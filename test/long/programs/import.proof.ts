/**
 * `produce --resume`, killed at random moments while it stores, and started again each time.
 * SERIATIM_REAL_INPUT names a file to use instead of the made-up history: NDJSON, perhaps gzipped,
 * with `group` and `seq` in each line.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { readChanges, syntheticChanges } from '../../support/change-history.ts';
import { seriatim } from '../../support/command.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { random } from '../../support/random.mjs';
import { repository } from '../../support/source-files.ts';

const KILLS = 20;
const realFile = process.env['SERIATIM_REAL_INPUT'];
const changes = realFile === undefined ? syntheticChanges(40_000, 2_000) : readChanges(realFile);
let cluster: ProcessCluster;

beforeAll(async () => {
  cluster = await ProcessCluster.start();
});

afterAll(async () => {
  await cluster?.destroy();
});

async function storedIn(topic: string): Promise<number> {
  const { partitions } = await cluster.admin.topics.get(topic);
  return partitions.reduce((sum, { highWatermark }) => sum + highWatermark, 0);
}

/** Starts the command, and kills it as soon as it has stored more than `messages`. */
async function killAfter(args: readonly string[], topic: string, messages: number): Promise<void> {
  const program = join(repository, 'packages', 'cli', 'bin', 'seriatim.js');
  const child = spawn(process.execPath, [program, ...args, '--endpoints', cluster.endpoints.join(',')], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const ended = once(child, 'exit');
  try {
    // While the command starts, requests of the killed run can still be stored. They don't count.
    await sleep(200);
    const limit = (await storedIn(topic)) + messages;
    while (child.exitCode === null && (await storedIn(topic)) <= limit) await sleep(5);
  } finally {
    child.kill('SIGKILL');
  }
  expect([null, 0]).toContain((await ended)[0]);
}

async function expectEachLineOnce(topic: string): Promise<void> {
  const lines = new Map(changes.map(({ group, seq, line }) => [`${seq} ${group}`, line]));
  const wrong: string[] = [];
  for await (const { group, sequence, value } of cluster.cluster.reader().read({ topic, untilEnd: true })) {
    const key = `${sequence} ${group}`;
    if (lines.get(key) !== value.toString()) wrong.push(`${key}: ${value}`);
    lines.delete(key);
  }
  expect({ wrong: wrong.slice(0, 10), missing: lines.size }).toEqual({ wrong: [], missing: 0 });
}

it(`stores each line once and in order after ${KILLS} kills and a change of leader`, async () => {
  const file = realFile ?? join(cluster.directory, 'changes.ndjson');
  if (realFile === undefined) writeFileSync(file, changes.map(({ line }) => `${line}\n`).join(''));
  /** The number of stored lines after each kill that hit a partly stored file. */
  const hits: number[] = [];
  // One run can store much before the kill arrives. If the file ends early, another topic follows.
  for (let round = 1; hits.length < KILLS; round++) {
    expect(round, 'too few kills hit a partly stored file').toBeLessThanOrEqual(KILLS);
    const topic = `changes-${round}`;
    await cluster.admin.topics.create({ name: topic, partitions: 8, replicas: 3, compress: 1 });
    const args = ['produce', topic, '--file', file, '--group-field', 'group', '--resume', 'history'];
    while (hits.length < KILLS) {
      await killAfter(args, topic, (random() * changes.length) / KILLS / 2);
      const stored = await storedIn(topic);
      if (stored >= changes.length) break;
      if (hits.push(stored) !== KILLS / 4) continue;
      const leader = await cluster.leaderOf(topic, 0);
      await cluster.kill(leader);
      cluster.launch(leader);
      await cluster.ready();
    }
    const last = await seriatim(cluster.endpoints, ...args, '--json');
    expect(last.code, last.stderr).toBe(0);
    const tally = JSON.parse(last.stdout) as Record<'acknowledged' | 'skipped' | 'uncompared', number>;
    expect([tally.acknowledged + tally.skipped, tally.uncompared]).toEqual([changes.length, 0]);
    await expectEachLineOnce(topic);
  }
  console.log(`Of ${changes.length} lines, stored at each kill: ${hits.join(' ')}`);
  expect(cluster.unexpectedEnds).toEqual([]);
});
