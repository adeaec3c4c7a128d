import { expect, it } from 'vitest';
import { pass, produce } from '../dispatch/subscribed.ts';
import { withSteps } from './stepper.ts';

/** Two partitions of a node with a nearly full disk. They have yet to emit 18 and 28 MB. */
async function draining() {
  const disk = { takesBacklog: true };
  const node = { drainers: new Map(), diskTakesBacklog: () => disk.takesBacklog };
  const [first, second] = [await withSteps({}, { ...node, shard: 8 }), await withSteps({}, node)];
  for (const [at, { call, one, setup }] of [first, second].entries()) {
    one.creditMessages = 2;
    await produce(setup, 'a1 b1');
    await produce(
      setup,
      Array(180 + 100 * at)
        .fill('f1')
        .join(' '),
    );
    setup.diskHasRoom = false;
    for (let count = 0; count < 2; count++) {
      expect((await call('groupOutbox', 1, 'f')).blockedBy).toBeNull();
      one.step('', ['x'.repeat(100_000)]);
      await pass(setup, 10);
    }
    one.grant(1);
    await pass(setup, 50);
  }
  expect([first.one.open.length, second.one.open.length]).toEqual([1, 0]);
  return { disk, first, second };
}

async function finish({ one, setup }): Promise<void> {
  for (one.grant(200); one.open.length > 0; await pass(setup, 10)) while (one.open.length > 0) one.step('');
}

async function idle({ one, setup }): Promise<void> {
  one.release(one.open[0]);
  for (let count = 0; count < 12; count++) await pass(setup, 1_000);
}

async function retry({ one, setup }): Promise<void> {
  one.nack(one.open[0], 1);
  one.grant(1);
  for (let count = 0; count < 12; count++) await pass(setup, 1_000);
  expect(one.open).toMatchObject([{ attempts: 2 }]);
}

it.each([
  ['the first has no backlog', ({ first }) => finish(first)],
  ['no handler works in the first', ({ first }) => idle(first)],
  ['the first only repeats what has failed', ({ first }) => retry(first)],
  ['the first is closed', ({ first }) => first.setup.partition.close()],
  ['the disk has space', ({ second }) => Object.assign(second.setup, { diskHasRoom: true })],
])('a second partition with large emits waits until %s', async (_name, end) => {
  const { first, second } = await draining();
  await end({ first, second });
  for (const { setup } of [first, second]) await pass(setup, 50);
  expect(second.one.open.length).toBe(1);
});

it('a partition keeps its turn while its emits wait for space', async () => {
  const { disk, first, second } = await draining();
  disk.takesBacklog = false;
  await idle(first);
  disk.takesBacklog = true;
  await pass(second.setup, 50);
  expect(second.one.open.length).toBe(0);
});

it('a partition keeps its turn while a slow handler works', async () => {
  const { first, second } = await draining();
  await pass(first.setup, 12_000);
  await pass(second.setup, 50);
  expect(second.one.open.length).toBe(0);
});

it('a partition that has waited long gets its full turn', async () => {
  const { first, second } = await draining();
  second.one.creditMessages = 0;
  for (let count = 0; count < 12; count++) await pass(second.setup, 1_000);
  first.setup.diskHasRoom = true;
  await produce(first.setup, Array(200).fill('f2').join(' '));
  first.setup.diskHasRoom = false;
  expect((await first.call('groupOutbox', 1, 'f')).blockedBy).toMatchObject({ code: 'DISK_FULL' });
});

it('a partition with an empty outbox notices its turn before the next retention check', async () => {
  const { first, second } = await draining();
  for (let count = 0; count < 5; count++) {
    for (const run of second.runs.splice(0)) run.done(run.sends.at(-1).position);
    await pass(second.setup, 50);
  }
  expect(second.setup.partition.state.steps.outboxes.size).toBe(0);
  await first.setup.partition.close();
  await pass(second.setup, 250);
  expect(second.one.open.length).toBe(1);
});

it('a delivered message runs again if the disk has no space for its emits', async () => {
  const { one, setup } = await withSteps();
  await produce(setup, 'a1 b1');
  setup.diskHasRoom = false;
  for (let count = 0; count < 2; count++) {
    one.step('', Array(11).fill('x'.repeat(100_000)));
    await pass(setup, 50);
  }
  expect([setup.partition.state.steps.outboxes.get(1).sends, one.open]).toEqual([11, []]);
  setup.diskHasRoom = true;
  await pass(setup, 50);
  expect(one.open).toMatchObject([{ content: 'b:1', attempts: 1 }]);
});
