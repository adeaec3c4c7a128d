import type { NodeId } from '@seriatim/multiraft';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { nodeFindings } from '../../../../src/api/admin/findings.ts';
import { FRAME_GAPS } from '../../../../src/node/clock/peer-gaps.ts';
import { TimeGaps } from '../../../../src/node/clock/time-gaps.ts';
import { FRAME_TIME } from '../../../../src/peer/peer-clocks.ts';
import { ClockCluster, type ClockNode } from '../../../node/clock/clock-cluster.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const YEAR = 365 * DAY;

async function setUp(count: number) {
  const cluster = await new ClockCluster(count).start();
  await cluster.pass(2_000);
  const [one, two, three] = cluster.nodes as [ClockNode, ClockNode, ClockNode];
  return { cluster, one, two, three };
}

/** Gives a node the frame of a peer, as every release writes it. */
function tell(node: ClockNode, from: number, time: number): void {
  const frame = Buffer.alloc(9, FRAME_TIME);
  frame.writeDoubleLE(time, 1);
  node.hear(from as NodeId, frame);
}

function problems({ id, clock }: ClockNode): string[] {
  const health = { freeBytes: 1, freeBytesMin: 0, certificateExpiresAt: null, clock: clock.health() };
  return [...nodeFindings({ id } as never, health as never, 0)].map(({ problem }) => problem);
}

describe('one wrong clock of three', () => {
  test.each([
    [8 * DAY, '8 days ahead'],
    [-8 * DAY, '8 days behind'],
  ])('is ignored from the first moment, and reported (%d)', async (error, words) => {
    const { cluster, one, two } = await setUp(3);
    one.wallError = error;
    for (const wait of [0, 7_000, 5 * MINUTE]) {
      await cluster.pass(wait);
      expect(cluster.nodes.map((node) => node.error)).toEqual([0, 0, 0]);
      expect(one.clock.ago(HOUR)).toBe(cluster.now - HOUR);
    }
    expect(one.warnings).toEqual([`the clock of this machine is ${words}; the node ignores it`]);
    expect(problems(one)).toEqual([`The clock of node 1 is ${words}. The node ignores it.`]);
    expect(problems(two)).toEqual([]);
    one.wallError = 0;
    expect(problems(one)).toEqual([]);
  });

  test('stamps nothing at its start until it has heard a peer', async () => {
    const { cluster, one } = await setUp(3);
    one.kill();
    one.wallError = -YEAR;
    cluster.isSilent = true;
    await one.start();
    await cluster.pass(MINUTE);
    expect([one.clock.canStamp, one.clock.isAgreed]).toEqual([false, false]);
    tell(one, 2, cluster.now);
    expect([one.clock.canStamp, one.clock.isAgreed, one.error]).toEqual([true, false, 0]);
    tell(one, 3, cluster.now);
    // The 62 s since the node stored its time are not age.
    expect(one.clock.ago(HOUR)).toBe(cluster.now - HOUR - 62_000);
  });

  test('stays outvoted while another node is down', async () => {
    const { cluster, one, two, three } = await setUp(3);
    one.wallError = YEAR;
    await cluster.pass(2 * MINUTE);
    three.kill();
    await cluster.pass(2 * MINUTE);
    expect([one.error, two.error, one.clock.isAgreed, two.clock.isAgreed]).toEqual([0, 0, false, false]);
    expect(problems(two)).toEqual([
      'Node 2 finds no majority of clocks that agree: they differ by 365 days. It removes nothing by age.',
    ]);
  });

  test('is not taken for the right one if no majority has contradicted it', async () => {
    const { cluster, one, two, three } = await setUp(3);
    three.kill();
    one.wallError = YEAR;
    await cluster.pass(2 * MINUTE);
    expect([two.error, two.clock.health().offset]).toEqual([YEAR, -YEAR]);
    expect(problems(two)).toEqual([expect.stringContaining('they differ by 365 days')]);
  });

  test('catches up at once after its machine was suspended', async () => {
    const { cluster, one } = await setUp(3);
    one.monotonicError = -DAY;
    await cluster.pass(1_000);
    expect(one.error).toBe(0);
  });
});

describe('frames', () => {
  test('that were held up set no stamp back, and make no message older', async () => {
    const { cluster, one } = await setUp(3);
    for (const peer of [2, 3]) tell(one, peer, cluster.now - HOUR);
    expect(one.error).toBe(0);
    expect(one.clock.ago(0)).toBe(cluster.now - HOUR);
    await cluster.pass(1_000);
    expect(one.clock.ago(0)).toBe(cluster.now);
  });

  test('count for 20 s, so earlier releases tell their time often enough', async () => {
    const { cluster, one } = await setUp(3);
    cluster.isSilent = true;
    await cluster.pass(15_000);
    expect(one.clock.isAgreed).toBe(true);
    await cluster.pass(10_000);
    expect([one.clock.isAgreed, one.clock.canStamp, one.error]).toEqual([false, true, 0]);
  });

  test.each([Number.NaN, 1e300, -1])('with %d as the time are ignored', async (time) => {
    const { cluster, one } = await setUp(2);
    tell(one, 2, time);
    expect(one.clock.ago(0)).toBe(cluster.now);
  });
});

test('two nodes that disagree stamp with the later time, and remove nothing', async () => {
  const { cluster, one, two } = await setUp(2);
  one.wallError = -DAY;
  await cluster.pass(5 * MINUTE);
  expect([one.error, two.error]).toEqual([0, 0]);
  expect(two.clock.ago(0)).toBe(0);
  expect(two.warnings).toEqual([expect.stringContaining('no majority')]);
});

describe('a single node', () => {
  test('ignores a short jump, and follows a lasting one without counting it', async () => {
    const { cluster, one } = await setUp(1);
    const stamp = one.clock.wallTime();
    one.wallError = YEAR;
    await cluster.pass(50_000);
    expect(one.error).toBe(0);
    await cluster.pass(HOUR - 50_000);
    expect(one.error).toBe(YEAR);
    expect(one.clock.ago(HOUR)).toBe(stamp);
    expect(problems(one)).toEqual([
      expect.stringMatching(/jumped in the last hour, and is now 365 days ahead/),
    ]);
    await cluster.pass(2 * MINUTE);
    expect(problems(one)).toEqual([]);
  });

  test('counts no jump of its monotonic clock', async () => {
    const { cluster, one } = await setUp(1);
    one.monotonicError = YEAR;
    expect(one.clock.ago(HOUR)).toBe(cluster.now - HOUR);
  });

  test('counts no small steps that add up', async () => {
    const { cluster, one } = await setUp(1);
    const stamp = one.clock.wallTime();
    for (let step = 0; step < 100; step++) {
      one.wallError += 9_000;
      await cluster.pass(1_000);
    }
    expect(one.clock.ago(100_000)).toBe(stamp);
  });

  test('stamps only after it has stored a step back', async () => {
    const { cluster, one } = await setUp(1);
    one.wallError = -YEAR;
    cluster.time.advance(2 * MINUTE);
    expect([one.error, one.clock.canStamp]).toEqual([-YEAR, false]);
    await cluster.pass(0);
    expect(one.clock.canStamp).toBe(true);
  });

  test('begins at its newest record if it has stored no time', async () => {
    const cluster = new ClockCluster(1);
    const [one] = cluster.nodes as [ClockNode];
    one.newestStamp = cluster.now - YEAR;
    await cluster.start();
    expect(one.clock.ago(HOUR)).toBe(one.newestStamp - HOUR);
  });

  test('gives all records a whole period if it has stored no time, and one is from the future', async () => {
    const cluster = new ClockCluster(1);
    const [one] = cluster.nodes as [ClockNode];
    one.newestStamp = cluster.now + YEAR;
    await cluster.start();
    const started = cluster.now;
    expect(one.clock.ago(HOUR)).toBeLessThanOrEqual(0);
    await cluster.pass(HOUR + MINUTE);
    expect(one.clock.ago(HOUR)).toBe(started + MINUTE);
  });
});

test.each([
  ['a single node for a weekend', 1, 3, false, 0],
  ['a single node for over a week', 1, 8, false, 1],
  ['a single node that trusts its clock', 1, 8, true, 0],
  ['three nodes', 3, 3, false, 0],
  ['a node that trusts its clock, and two others', 3, 8, true, 0],
])('a stop of %s counts only on trust', async (_name, count, days, isTrusted, findings) => {
  const { cluster, one } = await setUp(count);
  const stoppedAt = cluster.now;
  for (const node of cluster.nodes) await node.clock.stop();
  for (const node of cluster.nodes) node.kill();
  await cluster.pass(days * DAY);
  one.isTrusted = isTrusted;
  await cluster.start();
  expect(one.error).toBe(0);
  expect(one.clock.ago(HOUR)).toBe((isTrusted ? cluster.now : stoppedAt) - HOUR);
  expect(problems(one)).toHaveLength(findings);
});

describe('a node that has missed a jump', () => {
  const setClocks = async (cluster: ClockCluster, error: number): Promise<void> => {
    for (const node of cluster.nodes) node.wallError = error;
    await cluster.pass(2 * MINUTE);
  };

  test.each([[[8 * DAY]], [[-YEAR, 0]]])('of a shared clock does not count it (%j)', async (errors) => {
    const { cluster, one, two } = await setUp(3);
    let oldest = cluster.now;
    one.kill();
    await cluster.pass(MINUTE);
    for (const error of errors) {
      await setClocks(cluster, error);
      oldest = Math.min(oldest, two.clock.wallTime());
    }
    await one.start();
    expect(one.error).toBe(two.error);
    expect(one.clock.ago(HOUR)).toBeLessThan(oldest);
  });

  test('because it is new learns of it, and remembers it', async () => {
    const { cluster, one } = await setUp(1);
    await setClocks(cluster, -YEAR);
    const stamp = one.clock.wallTime();
    await setClocks(cluster, 0);
    const two = await cluster.add();
    await cluster.add();
    expect(two.clock.ago(2 * MINUTE)).toBe(stamp);
    one.kill();
    two.kill();
    cluster.isSilent = true;
    await two.start();
    tell(two, 3, cluster.now);
    expect(two.clock.ago(2 * MINUTE)).toBe(stamp);
  });

  test.each([[[1]], [[2, 1]], [[1, Number.NaN]], [[-1, 1]], [Array.from({ length: 66 }, (_, at) => at)]])(
    'ignores malformed gaps (%#)',
    async (numbers) => {
      const { one } = await setUp(2);
      one.hear(
        2 as NodeId,
        Buffer.concat([Buffer.of(FRAME_GAPS), Buffer.from(Float64Array.from(numbers).buffer)]),
      );
      await one.clock.stop();
      expect(one.saved?.gaps).toEqual([]);
    },
  );
});

test('the stop of one node delays no node that ran meanwhile', async () => {
  const { cluster, one, two } = await setUp(3);
  one.kill();
  await cluster.pass(10 * MINUTE);
  await one.start();
  await cluster.pass(2 * MINUTE);
  two.kill();
  await two.start();
  expect(two.clock.ago(HOUR)).toBeGreaterThanOrEqual(cluster.now - HOUR - MINUTE);
});

test('gaps of two nodes that overlap count once, and stay few', () => {
  const gaps = new TimeGaps([[10, 20]]);
  gaps.add([
    [15, 30],
    [12, 14],
    [0, 5],
  ]);
  expect(gaps.all).toEqual([
    [0, 5],
    [10, 30],
  ]);
  gaps.add(Array.from({ length: 64 }, (_, at) => [100 + 10 * at, 105 + 10 * at]));
  expect([gaps.all.length, gaps.before(1_000, 1_000)]).toEqual([32, -25 - 64 * 5]);
});

test('a node that is stopped every night keeps few gaps, and loses none of its running time', () => {
  const gaps = new TimeGaps([]);
  for (let day = 0; day < 100; day++) gaps.step(day * DAY + HOUR, (day + 1) * DAY);
  expect(gaps.all).toHaveLength(32);
  expect(gaps.before(100 * DAY, 101 * HOUR)).toBe(-HOUR);
  for (let hours = 1; hours <= 100; hours++) {
    expect(gaps.before(100 * DAY, hours * HOUR)).toBeLessThanOrEqual((100 - hours) * DAY);
  }
});

test('with any one clock wrong, no node takes a stamp of any node for older than it is', async () => {
  const size = fc.constantFrom(2_000, 9_000, 30_000, HOUR, YEAR);
  const error = size.chain((max) => fc.integer({ min: -max, max }));
  const event = fc.record({
    error: fc.option(error, { freq: 2 }),
    toggled: fc.option(fc.nat(4), { freq: 2 }),
    wait: fc.constantFrom(0, 400, 7_000, 45_000, 90_000),
  });
  const events = fc.array(event, { minLength: 20, maxLength: 30 });
  const property = fc.asyncProperty(fc.constantFrom(1, 2, 3, 5), error, events, async (count, first, all) => {
    const cluster = new ClockCluster(count);
    const [wrong] = cluster.nodes as [ClockNode];
    wrong.wallError = first;
    await cluster.start();
    const stamps: { readonly stamp: number; readonly at: number }[] = [];
    for (const { error, toggled, wait } of all) {
      wrong.wallError = error ?? wrong.wallError;
      const node = toggled === null ? undefined : cluster.nodes[toggled % count];
      await (node?.isUp ? node.kill() : node?.start());
      await cluster.pass(wait);
      const clocks = cluster.nodes.flatMap(({ isUp, clock }) => (isUp ? clock : []));
      for (const clock of clocks)
        if (clock.canStamp) stamps.push({ stamp: clock.wallTime(), at: cluster.now });
      const early = stamps.filter(({ stamp, at }) =>
        clocks.some((clock) => stamp < clock.ago(cluster.now - at + 1_000)),
      );
      expect(early).toEqual([]);
    }
  });
  await fc.assert(property, { numRuns: 100 });
});
