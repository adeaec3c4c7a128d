import { describe, expect, test } from 'vitest';
import { agreedTime, timerStart } from '../../../src/contracts/node-time.ts';
import { ClockCluster, type ClockNode } from './clock-cluster.ts';

const DAY = 86_400_000;
const WAITS = [0, 500, 1_000, 7_000, 60_000];

/** For each running node, how far its times to fire and to start a timer are ahead. */
const errors = ({ nodes, now }: ClockCluster): (number | null)[] =>
  nodes
    .filter(({ isUp }) => isUp)
    .flatMap(({ clock }) => [agreedTime(clock), timerStart(clock)])
    .map((time) => (time === null ? null : time - now));

async function expectNeverWrong(cluster: ClockCluster): Promise<void> {
  for (const wait of WAITS) {
    await cluster.pass(wait);
    expect(errors(cluster).filter(Boolean)).toEqual([]);
  }
}

describe.each([DAY, -DAY])('the time of timers, with one clock wrong by %i ms,', (error) => {
  test.each([true, false])('is never wrong after a jump (a third node runs: %s)', async (hasThird) => {
    const cluster = await new ClockCluster(3).start();
    const [one, , three] = cluster.nodes as [ClockNode, ClockNode, ClockNode];
    if (!hasThird) three.kill();
    await cluster.pass(60_000);
    one.wallError = error;
    await expectNeverWrong(cluster);
    expect(new Set(errors(cluster))).toEqual(new Set([hasThird ? 0 : null]));
  });

  test('is unknown from the start until a third node decides', async () => {
    const cluster = new ClockCluster(3);
    const [one, two, three] = cluster.nodes as [ClockNode, ClockNode, ClockNode];
    one.wallError = error;
    for (const node of [one, two]) await node.start();
    await expectNeverWrong(cluster);
    expect(errors(cluster)).toEqual([null, null, null, null]);
    await three.start();
    await expectNeverWrong(cluster);
    expect(errors(cluster)).toEqual([0, 0, 0, 0, 0, 0]);
  });

  test('is right at once when the third node returns', async () => {
    const cluster = await new ClockCluster(3).start();
    const [one, , three] = cluster.nodes as [ClockNode, ClockNode, ClockNode];
    three.kill();
    await cluster.pass(60_000);
    one.wallError = error;
    await cluster.pass(60_000);
    await three.start();
    await expectNeverWrong(cluster);
    expect(errors(cluster)).toEqual([0, 0, 0, 0, 0, 0]);
  });
});

test('nothing is early when both clocks of one machine jump ahead by a day', async () => {
  const cluster = await new ClockCluster(3).start();
  await cluster.pass(2_100);
  Object.assign(cluster.nodes[0] as ClockNode, { wallError: DAY, monotonicError: DAY });
  await expectNeverWrong(cluster);
});

test.each([200, -200])('a small difference of %i ms makes timers later', async (error) => {
  const cluster = await new ClockCluster(3).start();
  (cluster.nodes[0] as ClockNode).wallError = error;
  await cluster.pass(2_000);
  expect(errors(cluster).slice(0, 2)).toEqual([Math.min(error, 0), Math.max(error, 0)]);
});

test('no timer starts in the past while a single node doubts a jump back', async () => {
  const cluster = await new ClockCluster(1).start();
  (cluster.nodes[0] as ClockNode).wallError = -DAY;
  await cluster.pass(2_000);
  expect(errors(cluster)).toEqual([-DAY, null]);
});
