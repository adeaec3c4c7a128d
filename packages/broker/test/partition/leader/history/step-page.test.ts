import { encodeStoredState } from '@seriatim/protocol';
import { expect, it } from 'vitest';
import { store } from '../append/appending.ts';
import { pass, produce, progress } from '../dispatch/subscribed.ts';
import { withSteps } from '../steps/stepper.ts';

const stored = (state: string): string =>
  Buffer.from(encodeStoredState({ state: Buffer.from(state), timers: [] })).toString();
/** What another group adds to the log between two events of the group a. */
const OTHER_BYTES = 2_000_000;

async function withBusyNeighbour() {
  const { setup, one, call } = await withSteps();
  one.creditBytes = 10 * OTHER_BYTES;
  const step = async (message: string): Promise<void> => {
    await produce(setup, message);
    one.step(stored(message));
    await progress(setup);
  };
  const busy = async (): Promise<void> => {
    for (let left = 40; left > 0; left--) {
      await store(setup, [{ group: 'z', values: [`:${'x'.repeat(OTHER_BYTES / 40)}`] }], { id: 0, epoch: 0 });
      await pass(setup, 1_000);
      one.step(stored('z'));
      await progress(setup);
    }
  };
  const search = async () => {
    const { routeEpoch } = setup.partition.group('a') ?? {};
    const question = { subscription: 1, group: 'a', routeEpoch, first: 1, last: 25, from: null };
    setup.source.bytesRead = 0;
    const { found, next } = await call('stepPage', question);
    const states = found.map(({ state }) => `${Buffer.from(state.beginning)}`);
    return { states, next, bytes: setup.source.bytesRead };
  };
  return { call, step, busy, search };
}

it('skips the log between the messages of a group, but not the action of an operator', async () => {
  const { call, step, busy, search } = await withBusyNeighbour();
  await step('a1');
  await busy();
  const action = { type: 'correct-state', stored: Buffer.from('by hand'), headSequence: 0, who: '', why: '' };
  await call('act', 1, 'a', action);
  await busy();
  await step('a2');
  await busy();
  const { states, next, bytes } = await search();
  expect({ states, next }).toEqual({ states: ['a1', 'by hand', 'a2'], next: null });
  expect(bytes).toBeLessThan(OTHER_BYTES / 2);
});
