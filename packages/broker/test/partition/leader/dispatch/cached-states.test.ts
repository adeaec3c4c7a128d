import { expect, it } from 'vitest';
import { StateCache } from '../../../../src/runtime/state-cache.ts';
import { withSteps } from '../steps/stepper.ts';
import { pass, produce } from './subscribed.ts';

const stateOf = (group: string): string => group.repeat(60_000);

/** Four groups have a state, and the leader has let go of the first entries. */
async function withStates(bytesMax: number) {
  const stateCache = new StateCache(bytesMax);
  const steps = await withSteps({}, { stateCache });
  for (const group of 'abcd') {
    await produce(steps.setup, `${group}1`);
    steps.one.step(stateOf(group));
    await pass(steps.setup, 10);
  }
  for (let upkeep = 0; upkeep < 2; upkeep++) await pass(steps.setup, 10_000);
  return { ...steps, stateCache };
}

it.each([
  [1_000_000, 0],
  [0, 1],
])('with a cache of %i bytes, an old state costs %i reads', async (bytesMax, reads) => {
  const { one, setup } = await withStates(bytesMax);
  one.states.clear();
  await produce(setup, 'a2');
  await pass(setup, 10);
  expect(one.states.get('a') === stateOf('a')).toBe(true);
  expect(setup.source.commandReads).toBe(reads);
});

it('drops the state of a deleted group, and all states at the end of the term', async () => {
  const { call, setup, stateCache } = await withStates(1_000_000);
  const before = stateCache.usedBytes;
  expect(before).toBeGreaterThan(240_000);
  await call('deleteStay', { who: '', why: '', group: 'a', routeEpoch: 1, isPresent: true, refused: [] });
  expect(stateCache.usedBytes).toBe((before * 3) / 4);
  setup.partition.close();
  expect(stateCache.usedBytes).toBe(0);
});
