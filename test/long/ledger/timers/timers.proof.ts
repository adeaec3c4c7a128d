import { readFileSync } from 'node:fs';
import { Reader } from '@seriatim/client';
import { expect, it, onTestFinished } from 'vitest';
import { until } from '../../../../scripts/lib/node-process.mjs';
import { ProcessCluster } from '../../../support/process-cluster.ts';
import { race } from './race.ts';

const HOUR = 3_600_000;

async function start() {
  const nodes = await ProcessCluster.start();
  onTestFinished(() => nodes.destroy());
  return nodes;
}

it('gives a timeout and its payment one order, with kills and moves', { timeout: 300_000 }, async () => {
  const { histories, moved, problems } = await race(await start(), 8_000);
  expect(problems).toEqual([]);
  expect(Object.keys(histories)).toHaveLength(3);
  expect(moved).toBeGreaterThan(0);
});

it.each([24 * HOUR, -24 * HOUR])(
  "fires by the true time when a leader's clock is off by %i ms",
  async (offset) => {
    const nodes = await start();
    const { cluster } = nodes;
    // With one replica, the wrong node is certain to lead a partition.
    await cluster.admin.topics.create({ name: 'orders', partitions: 3, replicas: 1 });
    const producer = cluster.producer();
    const groups = Array.from({ length: 30 }, (_, at) => `order-${at}`);
    const set = (name: string, time: { at: number } | { after: number }) =>
      producer.send(
        'orders',
        groups.map((group) => ({ group, value: 'set', timers: { [name]: { ...time, value: name } } })),
      );
    await set('before', { after: HOUR });

    const wrong = await nodes.leaderOf('orders', 0);
    await nodes.kill(wrong);
    const shift = `const now = Date.now; Date.now = () => now() + ${offset};`;
    wrong.wrapper = ['env', `NODE_OPTIONS=--import=data:text/javascript,${encodeURIComponent(shift)}`];
    await nodes.startAll();
    const began = Date.now();
    await set('after', { after: HOUR });
    await set('at', { at: began + HOUR });
    await set('soon', { after: 2_000 });

    const fired: string[] = [];
    for await (const { group, timer } of new Reader({ cluster }).read({ topic: 'orders' })) {
      if (timer === undefined) continue;
      expect(timer.name).toBe('soon');
      expect(Date.now()).toBeGreaterThanOrEqual(Math.max(timer.due, began + 2_000));
      if (fired.push(group) === groups.length) break;
    }
    expect(fired.sort()).toEqual([...groups].sort());
    await until('the warning about the clock', 30_000, () =>
      readFileSync(wrong.logFile, 'utf8').includes('the node ignores it'),
    );
    const { timers } = await cluster.admin.timers.list('orders');
    expect(timers.map(({ dueMs }) => Math.round((dueMs - began) / HOUR))).toEqual(
      Array(3 * groups.length).fill(1),
    );
  },
);
