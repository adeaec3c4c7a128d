import type { ReplicaId } from '@seriatim/raft';
import type { Identity, SetAside } from '@seriatim/storage';
import { describe, expect, test } from 'vitest';
import { ManualClock } from '../../../../testkit/test/support/manual-clock.ts';
import { type SetAsideWatchOptions, watchSetAside } from '../../../src/node/disk/set-aside-watch.ts';

const of = (clusterId: string): SetAside => ({
  number: 1,
  identity: { clusterId, losses: [2] as readonly number[] } as Identity,
});
const UNKNOWN: SetAside = { number: 1, identity: null };
const NEVER_JOINED: SetAside = {
  number: 1,
  identity: { clusterId: '', losses: [] as readonly number[] } as Identity,
};
const FOUNDER = 2 as ReplicaId;
const GRANTED = 1_007 as ReplicaId;

function setUp(aside: SetAside[], change: Partial<SetAsideWatchOptions>) {
  const clock = new ManualClock();
  const lines: string[] = [];
  const log = {
    info: (_: object, line: string) => lines.push(line),
    warn: (_: object, line: string) => lines.push(line),
  };
  const state = { isWhole: false, removed: 0 };
  const storage = {
    directory: '/data',
    setAside: async () => aside,
    removeSetAside: async () => {
      state.removed++;
    },
  };
  const options = {
    clock,
    log,
    storage,
    clusterId: 'c',
    metaReplica: FOUNDER,
    isWhole: () => state.isWhole,
    ...change,
  };
  const look = async (): Promise<void> => {
    clock.advance(2_000);
    await new Promise((resolve) => setImmediate(resolve));
  };
  return { options: options as unknown as SetAsideWatchOptions, state, lines, look };
}

describe('what was set aside', () => {
  test.each([
    ['of this cluster', of('c'), FOUNDER],
    ['of a node that got new replicas', UNKNOWN, GRANTED],
    ['of a node that had joined no cluster', NEVER_JOINED, FOUNDER],
  ])('is removed once, when the node is whole: %s', async (_, aside, metaReplica) => {
    const { options, state, look } = setUp([aside], { metaReplica });
    await watchSetAside(options);
    for (let n = 0; n < 5; n++) await look();
    expect(state.removed).toBe(0);
    state.isWhole = true;
    for (let n = 0; n < 3; n++) await look();
    expect(state.removed).toBe(1);
  });

  test.each([
    ['unknown', UNKNOWN],
    ['another', of('d')],
  ])(
    'stays for people when it is of %s cluster and nobody gave this node replicas for it',
    async (_, aside) => {
      const { options, state, lines, look } = setUp([aside], {});
      state.isWhole = true;
      await watchSetAside(options);
      await look();
      expect(state.removed).toBe(0);
      expect(lines.join()).toContain('seriatim-node restore-set-aside /data');
    },
  );

  test('is left alone when the node stops', async () => {
    const { options, state, look } = setUp([of('c')], {});
    const stop = await watchSetAside(options);
    stop();
    state.isWhole = true;
    await look();
    expect(state.removed).toBe(0);
  });
});
