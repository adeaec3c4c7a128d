import { expect, it } from 'vitest';
import * as library from '../deletion/library.ts';
import { setUp } from '../deletion/scene.ts';

it('a list of states has nothing from before the deletion of a group that has moved', async () => {
  const { admin, broker, consumer, send } = await setUp(library, { steps: true }, { partitions: 2 });
  void consumer().run(({ value }, step) => step.set(`${step.state ?? ''}${value}`));
  const list = async (): Promise<string[]> => {
    await broker.advance('1s');
    const states = [];
    for await (const { state } of admin.subscriptions.listStates('t', 's')) states.push(`${state}`);
    return states.sort();
  };
  const [{ partition }] = await send('a1 b1 c1');
  await broker.advance('1s');
  await admin.routes.move('t', ['a'], 1 - partition);
  expect(await list()).toEqual(['a1', 'b1', 'c1']);
  for (const group of ['a', 'b']) await admin.groups.delete('t', group);
  expect(await list()).toEqual(['c1']);
  await send('a2');
  expect(await list()).toEqual(['a2', 'c1']);
});
