import { expect, it } from 'vitest';
import { FENCES_MAX } from '../../src/meta/fence-table.ts';
import { MetaState } from '../../src/meta/state.ts';
import { FakeMetaShard } from './fakes.ts';

it('keeps the newest fences, and their order survives an image', () => {
  const meta = new FakeMetaShard(1);
  meta.apply({ type: 'fenceAttempts', ids: Array.from({ length: FENCES_MAX + 1 }, (_, id) => `${id}`) });
  const restored = new MetaState();
  restored.restore(meta.state(1).image());
  const { fences } = restored;
  fences.add(['5', 'new']);
  expect(['0', '1', '2', 'new'].filter((id) => fences.has(id))).toEqual(['2', 'new']);
});
