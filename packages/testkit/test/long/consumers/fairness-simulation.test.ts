import { describe, expect, it } from 'vitest';
import { backlog, type Mix, placesLate, quietP99 } from '../../../src/consumers/fairness-load.ts';
import { LAYOUTS, simulateFairness } from '../../../src/consumers/fairness-simulation.ts';

const KIB = 1024;

/** Each mix keeps every handler busy for as long as it is measured. */
const BUSY: Readonly<Record<string, Mix>> = {
  'as many busy groups as handlers': {
    backlogs: [backlog(4, 500, 100, 100)],
    handlers: 4,
    milliseconds: 5_000,
  },
  'many more busy groups than handlers': {
    backlogs: [backlog(100, 50, 100, 100)],
    handlers: 4,
    milliseconds: 8_000,
  },
  'handlers of 1 ms': {
    backlogs: [backlog(20, 600, 100, 1)],
    handlers: 4,
    milliseconds: 2_000,
    quietEveryMilliseconds: 20,
  },
  'handlers of a second': {
    backlogs: [backlog(20, 50, 100, 1_000)],
    handlers: 4,
    milliseconds: 30_000,
    quietEveryMilliseconds: 700,
  },
  'messages of 900 kB': {
    backlogs: [backlog(9, 7, 900_000, 500)],
    handlers: 4,
    milliseconds: 5_000,
    quietEveryMilliseconds: 300,
  },
  '100 groups for 64 handlers': {
    backlogs: [backlog(100, 30, 10 * KIB, 100)],
    handlers: 64,
    milliseconds: 3_000,
  },
  'three consumers': {
    backlogs: [backlog(40, 30, 10 * KIB, 300)],
    handlers: 4,
    consumers: 3,
    milliseconds: 10_000,
  },
  'a loop': {
    backlogs: [backlog(10, 100, 10 * KIB, 300)],
    handlers: 0,
    milliseconds: 20_000,
    quietEveryMilliseconds: 500,
  },
  'a loop that turns slow': {
    backlogs: [backlog(3, 1_500, 100, 300, 500)],
    handlers: 0,
    milliseconds: 10_000,
    quietEveryMilliseconds: 400,
  },
};

describe.each(LAYOUTS)('on %s', (layout) => {
  it.each(Object.entries(BUSY))(
    'quiet groups start soon, and all busy ones advance: %s',
    async (_name, mix) => {
      const report = await simulateFairness(mix, layout);
      expect(report.quietWaits.length).toBeGreaterThan(10);
      expect(quietP99(report)).toBeLessThan((mix.backlogs[0]?.milliseconds ?? 0) + 250);
      expect(report.busyPart).toBeGreaterThan(0.9);
      expect(report.fewestBegun[0]).toBeGreaterThan(1);
      expect(report.outOfOrder).toBe(0);
    },
  );

  it.each([
    ['one slow group', backlog(1, 1_000, 10 * KIB, 1_000)],
    ['fast groups that turn slow', backlog(3, 1_200, 10 * KIB, 3_000, 300)],
  ])('idle handlers serve the others beside large messages of %s', async (_name, slow) => {
    const mix = { backlogs: [slow, backlog(6, 300, KIB, 10)], handlers: 16, milliseconds: 3_000 };
    const report = await simulateFairness(mix, layout);
    expect(quietP99(report)).toBeLessThan(250);
    expect(report.fewestBegun[1]).toBeGreaterThan(240);
    expect(report.outOfOrder).toBe(0);
  });

  it('a slow group gets all its messages in order after the waiting ones were dropped', async () => {
    const mix = { backlogs: [backlog(3, 330, 10 * KIB, 400, 300)], handlers: 16, milliseconds: 0 };
    expect(await simulateFairness(mix, layout)).toMatchObject({ fewestBegun: [330], outOfOrder: 0 });
  });

  it.each([
    ['fast handlers', backlog(3_000, 1, 100, 20), 4],
    ['one slow handler', backlog(300, 1, 100, 500), 1],
    ['more than the brokers read ahead', backlog(1_500, 1, 10 * KIB, 300), 4],
  ])('a backlog is served roughly oldest first: %s', async (_name, old, handlers) => {
    const report = await simulateFairness({ backlogs: [old], handlers, milliseconds: 0 }, layout);
    expect(report.places).toHaveLength(old.groups);
    expect(placesLate(report)).toBeLessThan(old.groups / 10);
  });
});
