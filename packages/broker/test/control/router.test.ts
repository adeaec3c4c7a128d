import { expect, test } from 'vitest';
import type { TopicId } from '../../src/contracts/cluster.ts';
import { Router } from '../../src/control/router.ts';
import { groupColumns } from '../../src/meta/command-codec.ts';
import { FakeMetaShard, registerNodes, topicCommand, utf8 } from '../meta/fakes.ts';

test('the router finds rows by bytes, and counts hits and misses', () => {
  const meta = new FakeMetaShard(1);
  registerNodes(meta, 3);
  meta.apply(topicCommand('orders', 4, 3));
  const topic = meta.state(1).topic('orders')?.id as TopicId;
  const router = new Router(meta.state(1));
  expect(router.hitRate()).toBe(1);
  const bytes = utf8('..group..');
  expect(router.routeOf(topic, bytes, 2, 7)).toBe(-1);
  meta.apply({ type: 'assignRoutes', topics: [groupColumns(topic, ['group', 'a', 'b'].map(utf8))] });
  const row = router.routeOf(topic, bytes, 2, 7);
  expect(row).toBeGreaterThanOrEqual(0);
  expect(meta.state(1).routeEpoch(topic, row)).toBe(meta.log.length);
  router.routeOf(topic, bytes, 2, 7);
  router.routeOf(topic, bytes, 2, 7);
  expect(router.hitRate()).toBe(0.75);
  expect(router.routeOf(99 as TopicId, bytes, 2, 7)).toBe(-1);
});
