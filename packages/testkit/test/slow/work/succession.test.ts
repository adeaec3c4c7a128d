import { describe, expect, it } from 'vitest';
import { NAMES, SimulatedWorker, withWorkScene } from './simulated-worker.ts';

const ID = '0123456789abcdef';

describe('a later stream of a worker', () => {
  it.each([
    ['the same node', 1],
    ['another node', 2],
  ])('at %s frees the groups of the earlier one at once, and counts no failure', (_where, next) =>
    withWorkScene({ partitions: 3 }, async ({ node, send, sleep, until }) => {
      await send(['a1', 'b1', 'c1']);
      const earlier = new SimulatedWorker(node(1), { concurrency: 2 }, { stream: `${ID}/1` });
      await until(() => earlier.tasks.length === 2);
      const later = new SimulatedWorker(node(next), {}, { stream: `${ID}/3` }).finishAll();
      await sleep(500);
      expect([earlier.status, later.status]).toEqual(['DEADLINE', null]);
      expect(later.seen.sort()).toEqual(['a1#1', 'b1#1', 'c1#1']);
    }),
  );

  it('ends no stream of another worker, identity or subscription, and no later stream', () =>
    withWorkScene({}, async ({ cluster, node, send, sleep, until }) => {
      await cluster.admin.subscriptions.create({ topic: NAMES.topic, name: 'other' });
      await send(['a1']);
      const holder = new SimulatedWorker(node(1), {}, { stream: `${ID}/5` });
      await until(() => holder.tasks.length === 1);
      const { caller } = node(2);
      const stranger: typeof caller = new Proxy(caller, {
        get: (target, name) => {
          if (name === 'identity') return { ...target.identity, name: 'stranger' };
          const value: unknown = Reflect.get(target, name);
          return typeof value === 'function' ? value.bind(target) : value;
        },
      });
      const others = [
        new SimulatedWorker(node(2), {}, { stream: `${ID}0/6` }),
        new SimulatedWorker(node(2), {}, { stream: `${ID}/6` }, stranger),
        new SimulatedWorker(node(2), { subscription: 'other' }, { stream: `${ID}/6` }),
        new SimulatedWorker(node(2), {}, { stream: `${ID}/4` }),
        new SimulatedWorker(node(2), {}, { stream: `${ID}/six` }),
      ];
      await sleep(3_000);
      expect([holder, ...others].map(({ status }) => status)).toEqual(Array(6).fill(null));
      expect(holder.lost).toEqual([]);
    }));
});
