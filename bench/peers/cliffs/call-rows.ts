import { readBy } from '../../../test/support/cost.ts';
import { secondsSince } from '../../support/bulk-send.ts';
import { type CallLoad, HOT_KEY, MANY_KEYS, type Way } from '../counters/counter-loads.ts';
import { startSeriatimCounters } from '../counters/seriatim.ts';
import { Deployment } from '../own/deployment.ts';
import type { OwnRow, Setting, Trial } from '../own/own-row.ts';
import { leadershipOf } from './node-counts.ts';

const STATE_BYTES = 1_000;

export const hotCalls: OwnRow = {
  name: 'hot-key',
  lines: () => ({ results: [['64 callers on one key', 'calls']] }),
  open: (setting) => openCalls(setting, 'SDK', HOT_KEY, 4),
};

export const manyCalls: OwnRow = {
  name: 'callers',
  lines: () => ({
    results: [
      ['256 callers', 'calls'],
      ['256 callers: changes of leader in a round', 'leader changes'],
      ['256 callers: leading nodes after a turn', 'leading nodes'],
    ],
  }),
  open: (setting) => openCalls(setting, 'SDK', MANY_KEYS, 14),
};

export const httpCalls: OwnRow = {
  name: 'http',
  lines: () => ({ results: [['256 callers over HTTP', 'calls']] }),
  open: (setting) => openCalls(setting, 'HTTP', MANY_KEYS, 7),
};

export const manyStates: OwnRow = {
  name: 'states',
  items: 200_000,
  lines: (count) => ({
    results: [
      [`256 callers, ${count()} keys with 1 kB of state, one node`, 'calls'],
      ['the same: kB that the node reads for a call', 'kB read'],
    ],
  }),
  async open(setting) {
    const deployment = await Deployment.startEmpty(setting, 1);
    const caller = await startSeriatimCounters(deployment, setting.items, STATE_BYTES);
    const call = (seconds: number): Promise<number> =>
      caller('call', 'SDK', { ...MANY_KEYS, keys: setting.items, seconds });
    await call(4 * setting.warmUpFactor);
    return {
      async turn() {
        const [start, before] = [performance.now(), readBy(deployment.nodePids)];
        const calls = await deployment.profiled('states', () => call(1.5));
        const bytesPerSecond = (readBy(deployment.nodePids) - before) / secondsSince(start);
        return { calls, 'kB read': bytesPerSecond / calls / 1000 };
      },
      close: () => deployment.destroy(),
    };
  },
};

async function openCalls(setting: Setting, way: Way, load: CallLoad, warmUpSeconds: number): Promise<Trial> {
  const deployment = await Deployment.startEmpty(setting);
  const caller = await startSeriatimCounters(deployment, load.keys);
  await caller('check', way);
  await caller('call', way, { ...load, seconds: warmUpSeconds * setting.warmUpFactor });
  const turnLoad = { ...load, seconds: setting.callSeconds ?? load.seconds };
  let leadership = await leadershipOf(deployment, 'calls');
  return {
    async turn() {
      const calls = await deployment.profiled(`${way}-${load.callers}`, () => caller('call', way, turnLoad));
      // Leaders that move while the other build has its turn count too.
      const before = leadership;
      leadership = await leadershipOf(deployment, 'calls');
      return { calls, 'leader changes': leadership.terms - before.terms, 'leading nodes': leadership.nodes };
    },
    close: () => deployment.destroy(),
  };
}
