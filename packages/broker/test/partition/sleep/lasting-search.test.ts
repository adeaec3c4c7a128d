import { expect, it } from 'vitest';
import { removeMessages, withStates } from './lasting.ts';
import { answered, find, send, sleep } from './sleeping.ts';

it('a search for many names finds a group that has begun again beside its old live record', async () => {
  const names = 'abcdefghijklmnopqrst';
  let hasReserve = true;
  const { setup, clear } = await withStates(names, { diskHasReserve: () => hasReserve });
  await sleep(setup);
  removeMessages(setup);
  // Without a reserve, no wake clears the bits of the groups that have ended.
  hasReserve = false;
  await answered(setup, clear('drop'));
  await send(setup, { group: 'c', routeEpoch: 9 });
  await sleep(setup);
  expect(setup.partition.state.sleep.lasting.sums.records).toBe(names.length);
  expect(await find(setup, names)).toBe('c1');
});

it('a repeat of a large search that is still running reads nothing', async () => {
  const names = 'abcdefghijklmnopqrst';
  const { setup } = await withStates(names);
  await sleep(setup);
  const { command } = setup.source;
  const reads: number[] = [];
  setup.source.command = (index) => {
    reads.push(index);
    return command.call(setup.source, index);
  };
  const search = () =>
    setup.partition.findGroups(
      [...names].map((name) => Buffer.from(name)),
      0,
    );
  const answers = await answered(setup, Promise.all([search(), search(), search()]));
  expect(answers.map(({ groups }) => groups.length)).toEqual([20, 20, 20]);
  expect(reads).not.toEqual([]);
  expect(reads).toEqual([...new Set(reads)]);
});

it('large searches beyond the limit are refused, and later ones work', async () => {
  const names = [...'abcdefghijklmnopqrst'];
  const { setup } = await withStates(names.join(''));
  await sleep(setup);
  const search = () =>
    setup.partition
      .findGroups(
        names.map((name) => Buffer.from(name)),
        0,
      )
      .then(
        ({ groups }) => groups.length,
        ({ code }) => code,
      );
  const answers = await answered(setup, Promise.all(Array.from({ length: 257 }, search)));
  expect(answers).toEqual([...Array(256).fill(20), 'NOT_READY']);
  expect(await answered(setup, search())).toBe(20);
});
