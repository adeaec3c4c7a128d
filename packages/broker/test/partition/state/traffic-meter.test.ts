import { describe, expect, it } from 'vitest';
import { AppendHeader } from '../../../src/partition/state/append-header.ts';
import { TrafficMeter } from '../../../src/partition/state/traffic-meter.ts';
import { MovingTopic } from '../leader/moves/moving-topic.ts';

/** An entry with one run for each group and its bytes. */
function entry(timestamp: number, runs: readonly (readonly [group: number, bytes: number])[]): AppendHeader {
  const header = new AppendHeader();
  let end = 0;
  const bodyEnd = runs.map(([, bytes]) => {
    end += bytes;
    return end;
  });
  const group = runs.map(([number]) => number);
  const columns = { group, count: runs.map(() => 1), bodyEnd };
  return Object.assign(header, { timestamp, records: runs.length, runs: runs.length, ...columns });
}

describe('a traffic meter', () => {
  it('measures bytes, messages and the hottest groups, and forgets them', () => {
    const meter = new TrafficMeter();
    for (let time = 0; time < 60_000; time += 10) {
      const others = [1 + (time % 500), 1 + (time % 700)].map((group) => [group, 500] as const);
      meter.note(entry(time, [[0, 2_000], ...others]));
    }
    const { bytesPerSecond, messagesPerSecond } = meter.total(60_000);
    expect(bytesPerSecond / 300_000).toBeCloseTo(1, 1);
    expect(messagesPerSecond / 300).toBeCloseTo(1, 1);
    const hottest = meter.groups(60_000).get(0);
    expect((hottest?.bytesPerSecond ?? 0) / 200_000).toBeCloseTo(1, 1);
    expect((hottest?.messagesPerSecond ?? 0) / 100).toBeCloseTo(1, 1);
    expect(meter.total(120_000).bytesPerSecond).toBeLessThan(1_000);
  });

  it('goes on when the clock of a leader was an hour ahead', () => {
    const meter = new TrafficMeter();
    meter.note(entry(3_600_000, [[0, 2_000]]));
    for (let time = 0; time < 60_000; time += 10) meter.note(entry(time, [[0, 2_000]]));
    expect(meter.total(60_000).bytesPerSecond / 200_000).toBeCloseTo(1, 1);
  });

  it('stays accurate when a producer repeats the same entry', () => {
    const meter = new TrafficMeter();
    const groups = Array.from({ length: 64 }, (_, group) => [group, 924] as const);
    for (let time = 0; time < 60_000; time += 10) meter.note(entry(time, groups));
    const loads = [...meter.groups(60_000).values()].map((rates) => rates.bytesPerSecond / 92_400);
    expect(loads).toHaveLength(64);
    expect(Math.max(...loads)).toBeLessThan(1.6);
    expect(Math.min(...loads)).toBeGreaterThan(0.5);
  });
});

describe('a partition', () => {
  it('names its hottest groups half a minute after it was opened, without those that moved away', async () => {
    const topic = await MovingTopic.create(2);
    const { partition } = topic.route('a');
    await topic.send('a', [`:${'x'.repeat(5_000)}`]);
    const { administration } = topic.at(partition).partition;
    const ask = async () => {
      const answer = administration.traffic(10, topic.at(partition).clock.time + 1_000);
      await topic.turn();
      return answer;
    };
    await expect(ask()).rejects.toMatchObject({ code: 'NOT_READY' });
    await topic.pass(30_000);
    expect(await ask()).toMatchObject({ groups: [{ group: 'a' }] });
    await topic.move('a', 1 - partition);
    expect(await ask()).toMatchObject({ groups: [] });
  });
});
