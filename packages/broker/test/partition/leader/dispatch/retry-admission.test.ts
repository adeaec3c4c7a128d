import { expect, it, onTestFinished, vi } from 'vitest';
import { RETRY_FOREVER } from '../../../../src/contracts/subscription.ts';
import { DueRetries } from '../../../../src/partition/leader/dispatch/collections/due-retries.ts';
import { StepEntries } from '../../../../src/partition/leader/steps/step-entries.ts';
import { definition } from '../../fake-definitions.ts';
import { store } from '../append/appending.ts';
import { withSteps } from '../steps/stepper.ts';
import { consumer, pass, progress, subscribed, turn } from './subscribed.ts';

const RETRYING = 400;
const HANDLERS = 50;

/** The retrying groups are due before the healthy ones get their messages. */
async function setUp(healthy: number, retryForMilliseconds = RETRY_FOREVER) {
  const setup = await subscribed({ retryForMilliseconds });
  const send = async (prefix: string, length: number): Promise<void> => {
    const runs = Array.from({ length }, (_, at) => ({ group: `${prefix}${at}`, values: [':'] }));
    if (length > 0) await store(setup, runs, { id: 0, epoch: 0 });
    await turn(setup);
  };
  const one = await consumer(setup, 'one', RETRYING);
  await send('down', RETRYING);
  for (const message of one.open) one.nack(message, 100);
  await pass(setup, 100);
  await send('up', healthy);
  /** Returns the deliveries of one round of all handlers. */
  const round = async (isDown: boolean): Promise<string[]> => {
    one.grant(HANDLERS - one.creditMessages);
    await progress(setup);
    const { open } = one;
    for (const message of open) {
      if (isDown && message.content.startsWith('down')) one.nack(message, 1);
      else one.ack(message);
    }
    return open.map(({ content }) => content);
  };
  const retriesIn = async (rounds: number, isDown = true): Promise<string[]> => {
    const all: string[] = [];
    for (let left = rounds; left > 0; left--) all.push(...(await round(isDown)));
    return all.filter((content) => content.startsWith('down'));
  };
  return { retriesIn };
}

it('leaves nine in ten deliveries to healthy groups that wait, and still retries', async () => {
  const { retriesIn } = await setUp(1_500);
  expect((await retriesIn(20)).length).toBeLessThan(2 * HANDLERS);
  expect((await retriesIn(5)).length).toBeGreaterThan(0);
});

it('uses all handlers for retries if no other group needs them', async () => {
  const { retriesIn } = await setUp(0);
  // Groups that share a read can change places, so the last ones need two more rounds.
  const retries = await retriesIn(RETRYING / HANDLERS + 2);
  expect([retries.length, new Set(retries).size]).toEqual([RETRYING + 2 * HANDLERS, RETRYING]);
});

it('speeds up under load when the retries succeed', async () => {
  const { retriesIn } = await setUp(1_500);
  await retriesIn(20);
  expect(new Set(await retriesIn(22, false)).size).toBe(RETRYING);
});

it('holds no retry back without a time of retries', async () => {
  const { retriesIn } = await setUp(100, 0);
  // They take turns with the 100 healthy groups.
  expect(await retriesIn(4)).toHaveLength(2 * HANDLERS);
  expect(await retriesIn(6)).toHaveLength(6 * HANDLERS);
});

it('gives every second turn to a head with few failures', () => {
  const due = new DueRetries();
  for (const key of [1, 2, 3]) due.push(key, 50);
  for (const key of [8, 9]) due.push(key, 1);
  expect(Array.from({ length: due.length }, () => due.shift())).toEqual([8, 1, 9, 2, 3]);
});

it('counts the retries whose states must be read first', async () => {
  const { setup, one } = await withSteps();
  setup.definitions.set(
    definition(1, { steps: true, retainUnread: true, retryForMilliseconds: RETRY_FOREVER }),
  );
  const runs = Array.from({ length: RETRYING }, (_, at) => ({ group: `g${at}`, values: [':'] }));
  one.grant(3 * RETRYING);
  await store(setup, runs, { id: 0, epoch: 0 });
  await turn(setup);
  for (const _ of runs) one.step('state');
  await progress(setup);
  await store(setup, runs, { id: 0, epoch: 0 });
  await pass(setup, 100);
  for (const message of [...one.open]) one.nack(message, 5_000);
  const cached = vi.spyOn(StepEntries.prototype, 'cached').mockReturnValue(undefined);
  onTestFinished(() => cached.mockRestore());
  for (let left = 12; left > 0; left--) await pass(setup, left === 12 ? 5_000 : 300);
  expect(one.open).toHaveLength(256);
});
