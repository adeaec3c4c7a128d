import { expect, test } from 'vitest';
import { retain } from '../../src/operations/actions.ts';
import { Scene } from '../../src/operations/scene.ts';

test('a retention ends only with a call that begins after its own call has returned', async () => {
  const answers = [];
  const alter = () => new Promise((resolve) => answers.push(resolve));
  const scene = {
    now: 0,
    ledger: { retentions: [] },
    clients: { admin: { topics: { alter } } },
    within: Scene.prototype.within,
  };
  const ends = () => scene.ledger.retentions.map(({ until }) => until);
  const calls = [retain(scene, 'orders', 500), retain(scene, 'orders', 2_000)];
  for (const at of [1, 0]) {
    scene.now++;
    answers[at]();
    await calls[at];
  }
  expect(ends()).toEqual([Infinity, Infinity]);

  const later = retain(scene, 'orders', 60_000);
  scene.now++;
  answers[2]();
  await later;
  expect(ends()).toEqual([3, 3, Infinity]);
});
