import { expect, it } from 'vitest';
import { RECENT_NAMES_MAX, RecentMap } from '../../src/runtime/recent-map.ts';

it('forgets the name that was set longest ago', () => {
  const map = new RecentMap<number>();
  for (let index = 0; index < RECENT_NAMES_MAX; index++) map.set(`t${index}`, index);
  map.set('t0', -1).set('new', -2);
  expect([map.size, map.get('t0'), map.has('t1'), map.has('t2')]).toEqual([
    RECENT_NAMES_MAX,
    -1,
    false,
    true,
  ]);
});
