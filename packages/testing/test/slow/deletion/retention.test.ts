/** Retention removes deleted messages before anybody has passed them. */
import { expect, it } from 'vitest';
import * as library from '../../deletion/library.ts';
import { LOSING, setUp } from '../../deletion/scene.ts';

const BRIEF = { retention: '1m' };

it.each([
  ['a1 a2 a3', 0],
  ['a1 b1 a2 b2 a3', 2],
])('of %s, with a deleted, %i are lost', async (values, lost) => {
  const { admin, broker, collect, send, totals } = await setUp(library, LOSING, BRIEF);
  await send(values);
  await admin.groups.delete('t', 'a');
  await broker.advance('5m');
  expect(await totals()).toEqual({ unsettled: 0, lost });
  await broker.restart();
  expect(await totals()).toEqual({ unsettled: 0, lost });
  const handled = collect();
  await send('a4');
  await broker.advance('20s');
  expect([handled, await totals()]).toEqual([['a4'], { unsettled: 0, lost }]);
});

it('counts each one once, in an old and a new subscription, and reports no gap', async () => {
  const { admin, broker, consumer, expectSettled, send } = await setUp(library, {}, BRIEF);
  const seen: unknown[] = [];
  const start = () => {
    const one = consumer();
    one.events.on('fellBehind', (gap) => seen.push(gap));
    void one.run(({ value }) => void seen.push(`${value}`));
    return one;
  };
  const first = start();
  await send('a1');
  await broker.advance('1s');
  await first.close();
  await send('a2');
  await broker.advance('30s');
  await send('a3');
  await admin.groups.delete('t', 'a');
  await admin.subscriptions.create({ topic: 't', name: 'new', start: 'earliest' });
  await broker.advance('5m');
  for (const name of ['s', 'new']) await expectSettled(name);
  start();
  await send('a4');
  await broker.advance('5s');
  expect(seen).toEqual(['a1', 'a4']);
  await expectSettled();
});

it('lets a reader continue at a removed offset only if it misses nothing', async () => {
  const { admin, broker, read, send } = await setUp(library, LOSING, BRIEF);
  await send('a1 b1 a2');
  await broker.advance('40s');
  await send('a3');
  await admin.groups.delete('t', 'a');
  await broker.advance('5m');
  expect(await read({ partition: 0, from: 2 })).toEqual([]);
  await broker.restart();
  await send('b2');
  for (const from of [2, 3]) expect(await read({ partition: 0, from })).toEqual(['b2']);
  expect(await read({ partition: 0, from: 2, group: 'b' })).toEqual(['b2']);
  const refusal = { code: 'OFFSET_OUT_OF_RANGE' };
  await expect(read({ partition: 0, from: 1 })).rejects.toMatchObject(refusal);
  await broker.advance('5m');
  await expect(read({ partition: 0, from: 2 })).rejects.toMatchObject(refusal);
});
