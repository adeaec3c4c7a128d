import { expect, it } from 'vitest';
import { pass, produce } from '../dispatch/subscribed.ts';
import { withSteps } from './stepper.ts';

/** Two partitions of a node with a nearly full disk. Each has emitted 5 MB, and has more to do. */
async function draining() {
  const disk = { takesBacklog: true };
  const node = { drainers: new Map(), diskTakesBacklog: () => disk.takesBacklog };
  const [first, second] = [await withSteps({}, node), await withSteps({}, node)];
  for (const { call, one, setup } of [first, second]) {
    one.creditMessages = 5;
    await produce(setup, 'a1 b1 c1 d1 e1 f1');
    setup.diskHasRoom = false;
    for (let count = 0; count < 5; count++) {
      expect((await call('groupOutbox', 1, 'f')).blockedBy).toBeNull();
      one.step('', Array(10).fill('x'.repeat(100_000)));
      await pass(setup, 10);
    }
    one.grant(1);
    await pass(setup, 50);
  }
  expect([first.one.open.length, second.one.open.length]).toEqual([1, 0]);
  return { disk, first, second };
}

it.each([
  ['the first has no backlog', ({ first }) => first.one.step('')],
  ['the first emits nothing more', ({ first }) => pass(first.setup, 10_000)],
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
  for (let count = 0; count < 12; count++) await pass(first.setup, 1_000);
  disk.takesBacklog = true;
  await pass(second.setup, 50);
  expect(second.one.open.length).toBe(0);
});

it('a partition that emits only a little loses its turn', async () => {
  const { first, second } = await draining();
  first.setup.diskHasRoom = true;
  await produce(first.setup, 'g1');
  first.setup.diskHasRoom = false;
  await pass(first.setup, 6_000);
  first.one.step('', ['x']);
  await pass(first.setup, 6_000);
  await pass(second.setup, 50);
  expect(second.one.open.length).toBe(1);
});
