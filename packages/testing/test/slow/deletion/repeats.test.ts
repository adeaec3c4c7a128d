/** A repeat of a send from before its group's deletion stores nothing, and shows nothing. */
import { describe, expect, it } from 'vitest';
import * as library from '../../deletion/library.ts';
import { setUp } from '../../deletion/scene.ts';

const SECRET = { group: 'a', value: 'secret' };
const WITH_ID = { id: 'request-1' };
const TOPIC = { partitions: 2, groupTtl: '1s', cleanupInterval: '5s' };

type Scene = Awaited<ReturnType<typeof setUp>>;

async function move({ admin }: Scene): Promise<void> {
  await admin.routes.move('t', ['a'], 1 - (await admin.routes.get('t', 'a')).partition);
}

async function sleep({ admin, broker }: Scene): Promise<void> {
  await broker.advance('1m');
  expect((await admin.routes.get('t', 'a')).asleep).toBe(true);
}

const remove = ({ admin }: Scene) => admin.groups.delete('t', 'a');
const restart = ({ broker }: Scene) => broker.restart();
const sendAnother = ({ send }: Scene) => send('a2');

describe.each<[string, ((scene: Scene) => Promise<unknown>)[], string[]?]>([
  ['is deleted', [remove]],
  ['moves, and is deleted', [move, remove]],
  ['is deleted, and moves', [remove, move]],
  ['sleeps, and is deleted', [sleep, remove]],
  ['is deleted, and sleeps through a restart', [remove, sleep, restart]],
  ['is deleted twice', [remove, sendAnother, remove]],
  ['is deleted, and goes on', [remove, sendAnother], ['a2']],
])('a group that %s', (_, events, stored = []) => {
  async function after<Result>(first: (scene: Scene) => Promise<Result>) {
    const scene = await setUp(library, { steps: true }, TOPIC);
    const steps: string[] = [];
    void scene.consumer().run(({ value }, step) => {
      steps.push(`${value}`);
      step.reply(`${value}`);
    });
    const result = await first(scene);
    await scene.broker.advance('1s');
    for (const event of events) await event(scene);
    const expectNothingBack = async (stepsBefore: number): Promise<void> => {
      await scene.broker.advance('3m');
      expect(await scene.read()).toEqual(stored);
      expect(steps.filter((value) => value === 'secret')).toHaveLength(stepsBefore);
    };
    return { ...scene, result, expectNothingBack };
  }

  it('gives a repeated send its first receipt, and refuses another value', async () => {
    const send = ({ producer }: Pick<Scene, 'producer'>) => producer.send('t', SECRET, WITH_ID);
    const scene = await after(send);
    expect(await send(scene)).toEqual({ ...scene.result, duplicate: true });
    await expect(scene.producer.send('t', { group: 'a', value: 'other' }, WITH_ID)).rejects.toMatchObject({
      code: 'ID_REUSED',
    });
    await scene.expectNothingBack(1);
  });

  it('tells a repeated call that its reply is deleted', async () => {
    const call = ({ producer }: Pick<Scene, 'producer'>) => producer.call('t', 's', SECRET, WITH_ID);
    const scene = await after(call);
    expect(`${scene.result}`).toBe('secret');
    await expect(call(scene)).rejects.toMatchObject({
      code: 'NO_REPLY',
      message: expect.stringContaining('deleted with its group'),
    });
    await scene.expectNothingBack(1);
  });

  it('sets no timer for a repeated schedule', async () => {
    const schedule = ({ producer }: Pick<Scene, 'producer'>) =>
      producer.schedule('t', { ...SECRET, after: '2m' }, WITH_ID);
    const scene = await after(schedule);
    expect(await schedule(scene)).toMatchObject({ name: scene.result.name, duplicate: true });
    await scene.expectNothingBack(0);
  });
});

it('stores only the new sends of a shared run', async () => {
  const scene = await setUp(library);
  const sendAll = (ids: string) =>
    Promise.all([...ids].map((id) => scene.producer.send('t', { group: 'a', value: id }, { id })));
  await sendAll('uvw');
  await remove(scene);
  const receipts = await sendAll('xuyvw');
  expect(receipts.map(({ sequence }) => sequence)).toEqual([4, 1, 5, 2, 3]);
  expect(await scene.read()).toEqual(['x', 'y']);
});

it('answers the repeat of a call that no worker has handled', async () => {
  const scene = await setUp(library, { steps: true });
  await scene.producer.send('t', SECRET, WITH_ID);
  await remove(scene);
  await expect(scene.producer.call('t', 's', SECRET, WITH_ID)).rejects.toMatchObject({ code: 'NO_REPLY' });
});

it('tells the next instance of a named producer what it had sent', async () => {
  const scene = await setUp(library);
  const named = () => scene.broker.cluster.producer({ producerName: 'import' });
  await named().send('t', [SECRET, SECRET]);
  const before = await named().positions('t', ['a']);
  await remove(scene);
  expect(before).toMatchObject([{ lastProducerSequence: 2 }]);
  expect(await named().positions('t', ['a'])).toEqual(before);
});

it('ends a deleted group only after the window of its ids', async () => {
  const scene = await setUp(library, { steps: true }, { ...TOPIC, retention: '1m', idWindow: '1h' });
  void scene.consumer().run((_, step) => step.reply('secret'));
  await scene.producer.call('t', 's', SECRET, WITH_ID);
  await remove(scene);
  await scene.broker.advance('55m');
  await expect(scene.producer.call('t', 's', SECRET, WITH_ID)).rejects.toMatchObject({ code: 'NO_REPLY' });
  expect(await scene.read()).toEqual([]);
  await scene.broker.advance('20m');
  expect(await remove(scene)).toMatchObject({ existed: false });
  expect(await scene.producer.send('t', SECRET, WITH_ID)).toMatchObject({ sequence: 1, duplicate: false });
});
