import { expect, onTestFinished, test, vi } from 'vitest';
import { LateScene } from './late-scene.ts';

vi.mock('../../../../broker/src/runtime/commit.ts', () => ({ COMMIT: 'c0ffee' }));

// The length of a node's registration decides when its meta log begins a new segment.
test('simulated nodes register the same record in every build and process', async () => {
  const { pid } = process;
  onTestFinished(() => void Object.defineProperty(process, 'pid', { value: pid }));
  const records = [];
  for (const value of [7, 1_234_567]) {
    Object.defineProperty(process, 'pid', { value });
    await LateScene.run(async ({ metaLeader }) => void records.push(metaLeader.state.node(1)));
  }
  expect(records[0]).toMatchObject({ id: 1, commit: '' });
  expect(records[1]).toEqual(records[0]);
});
