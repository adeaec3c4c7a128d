import type { Shard } from '@seriatim/multiraft';
import { expect, it } from 'vitest';
import { NAMES, withWorkScene } from '../work/simulated-worker.ts';

/** Milliseconds from the begin of the hand-over to the call of `close`. */
const MOMENTS = [0, 0.5, 1, 1.5, 2, 3, 4, 6, 8, 12, 20];

it.each(MOMENTS)('a new leader does not wait for a consumer that closes %d ms into the hand-over', (moment) =>
  withWorkScene({}, async ({ cluster, simulation, node, leader, send, sleep, until }) => {
    const { scheduler } = simulation.world;
    const [home, other] = [leader(), (leader() % 3) + 1];
    const id = node(home).state.topic(NAMES.topic)?.partitions[0]?.shard;
    const shardOn = (at: number): Shard => [...node(at).host.shards()].find((one) => one.id === id) as Shard;
    const old = cluster.consumer(NAMES);
    const seen: string[] = [];
    const oldRun = old.run(({ value }) => void seen.push(`${value}`));
    await send(['first']);
    await until(() => seen.length === 1);
    old.stop();
    await send(['second']);

    expect(shardOn(home).transfer(shardOn(other).replica)).toBeNull();
    await sleep(moment);
    await Promise.all([old.close(), oldRun]);
    const closedAt = scheduler.now;
    const next = cluster.consumer(NAMES);
    const nextRun = next.run(({ value }) => void seen.push(`${value}`));
    await until(() => seen.length === 2);
    expect(scheduler.now - closedAt).toBeLessThan(500);
    expect(seen).toEqual(['first', 'second']);
    await Promise.all([next.close(), nextRun]);
  }),
);
