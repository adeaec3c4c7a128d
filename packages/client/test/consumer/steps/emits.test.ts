import { expect, it } from 'vitest';
import { embed } from '../../../src/consumer/consumer.ts';
import { setUpSteps, stored } from './step-setup.ts';

/** Each step ends when the test says. It emits unless its message is `quiet`. */
async function setUp(values: readonly string[], options = {}, isEmbedded = false) {
  const fake = setUpSteps();
  const consumer = fake.consumer(options);
  if (isEmbedded) embed(consumer, 'node-');
  let end = (): void => {};
  void consumer.run(async ({ value }, step) => {
    await new Promise<void>((resolve) => {
      end = resolve;
    });
    if (`${value}` === 'quiet') step.set('state');
    else step.emit('next', { group: 'g', value });
  });
  await fake.deliver(stored(), values);
  /** Ends the running step, and returns the rows that have left before any linger is over. */
  const finish = async (): Promise<string[]> => {
    end();
    await fake.clock.pass(0.1);
    return fake.rows();
  };
  return { ...fake, finish };
}

it('sends a step with an emit at once, and lets other steps linger', async () => {
  const { finish, clock, rows } = await setUp(['quiet', 'a']);
  expect(await finish()).toEqual([]);
  await clock.pass(2);
  expect(rows()).toEqual(['ack 1']);
  // The first row has no answer, but it has no emits either.
  expect(await finish()).toEqual(['ack 1', 'ack 2']);
});

it('collects emits behind unanswered ones, until the answer or the end of the linger', async () => {
  const { finish, clock, rows, say } = await setUp(['a', 'b', 'c', 'd']);
  await finish();
  await finish();
  expect(await finish()).toEqual(['ack 1']);
  say({ settledRows: 1 });
  await clock.pass(0.1);
  expect(await finish()).toEqual(['ack 1', 'ack 2', 'ack 3']);
  await clock.pass(2);
  expect(rows()).toHaveLength(4);
});

it.each([{ linger: 2 }, { linger: '2ms' }])('lets emits linger with %o', async (options) => {
  const { finish, clock, rows } = await setUp(['a'], options);
  expect(await finish()).toEqual([]);
  await clock.pass(2);
  expect(rows()).toEqual(['ack 1']);
});

it("does not delay a remote worker's emits by the linger of its node", async () => {
  const { finish } = await setUp(['quiet', 'a'], { linger: 10 }, true);
  expect(await finish()).toEqual([]);
  expect(await finish()).toEqual(['ack 1', 'ack 2']);
});
