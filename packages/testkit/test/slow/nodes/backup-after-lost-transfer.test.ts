import type { NodeId } from '@seriatim/multiraft';
import { expect, it } from 'vitest';
import { NAMES, withWorkScene } from '../work/simulated-worker.ts';

it('takes a backup while the node to which a leader began to hand over is down', () =>
  withWorkScene({}, async ({ cluster, node, leader, follower, send, sleep, simulation, until }) => {
    await send(['a1']);
    const [leading, lost] = [node(leader()), follower() as NodeId];
    const id = leading.state.topic(NAMES.topic)?.partitions[0]?.shard;
    const { shard } = leading.partitions.get(id);
    const replica = node(lost).partitions.get(id).shard.replica;
    // Only a target that has the whole log gets the order to campaign.
    await until(() => shard.status().progress.every(({ match }) => match === shard.status().last));
    expect(shard.transfer(replica)).toBeNull();
    simulation.world.kill(lost);
    await sleep(10_000);
    await send(['a2']);
    expect([shard.status().role, shard.leadsForSure()]).toEqual(['leader', false]);

    const call = (name, request) =>
      cluster.retrying(name, {}, ({ connection }) => connection.call(name, request, 5_000));
    const { positions } = await call('TakeCut', {});
    expect(positions).toContainEqual(expect.objectContaining({ shard: id, index: shard.status().commit }));
    const { piece } = await call('ReadShardLog', { shard: id, firstIndex: 1, lastIndex: 1 });
    expect(piece.length).toBeGreaterThan(0);
  }));
