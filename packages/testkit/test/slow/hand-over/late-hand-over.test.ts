import type { NodeId, Shard } from '@seriatim/multiraft';
import { expect, it } from 'vitest';
import { NAMES, withWorkScene } from '../work/simulated-worker.ts';

it('a node warns once if hand-overs leave settlements without an answer', () =>
  withWorkScene({}, async ({ simulation: { world }, node, leader, worker, send, sleep, until }) => {
    const [home, other] = [leader(), (leader() % 3) + 1];
    const id = node(home).state.topic(NAMES.topic)?.partitions[0]?.shard;
    const shardOn = (at: number): Shard => [...node(at).host.shards()].find((one) => one.id === id) as Shard;
    const warnings = (): string[] => world.events.filter((event) => event.includes('messages may repeat'));
    const held = worker(home);
    const counts: number[] = [];
    for (const [round, isLate] of [false, true, true].entries()) {
      await until(() => leader() === home);
      await send([`${round}`]);
      await until(() => held.seen.some((seen) => seen.startsWith(`${round}#`)));
      // Only the successor stores the settlement, so the old leader can't commit it.
      if (isLate) for (const at of [1, 2, 3]) if (at !== other) world.disk(at as NodeId).stall(700);
      held.answer(held.tasks.at(-1));
      expect(shardOn(home).transfer(shardOn(other).replica)).toBeNull();
      await until(() => leader() === other);
      await sleep(500);
      counts.push(warnings().length);
    }
    expect(counts).toEqual([0, 1, 1]);
    expect(warnings()[0]).toContain('{"topic":"jobs","partition":0}');
  }));
