import type { ReplicaId } from '@seriatim/raft';
import { SimulatedProcess } from '@seriatim/testkit';
import { describe, expect, it } from 'vitest';
import type { NodeId, ShardId } from '../src/ports.ts';
import type { Fate } from '../src/types.ts';
import { CACHE_BYTES, Cluster, NODES, type Node, replicaOf, SHARD, type Words } from './cluster.ts';

describe('MultiRaft', () => {
  it('elects a leader, replicates a command and settles it as applied', async () => {
    const cluster = await Cluster.started();
    expect(await cluster.write('hello')).toMatchObject({ type: 'applied' });
    await cluster.run(200);
    for (const id of NODES) expect(cluster.words(id)).toEqual(['hello']);
    expect(cluster.leader().node.machines.get(SHARD)?.leadership).toMatchObject({
      leads: true,
      confirmed: true,
    });
  });

  it('lets a follower apply an entry while it writes the next one', async () => {
    const cluster = await Cluster.started();
    for (const { id } of cluster.followers()) cluster.flushMilliseconds.set(id, 40);
    await cluster.write('a');
    cluster.leader().shard.propose(Buffer.from('b'), () => undefined);
    await cluster.run(10);
    expect(cluster.followers().map(({ id }) => cluster.words(id))).toContainEqual(['a']);
  });

  it('tells that it replays until each replica has applied its log', async () => {
    const cluster = await Cluster.started({ shards: 4 });
    for (const shard of cluster.shards)
      for (let count = 0; count < 24; count++) await cluster.write('x'.repeat(100_000), shard);
    await cluster.run(500);
    const id = 1 as NodeId;
    cluster.kill(id);
    await cluster.start(id);
    const { host, machines } = cluster.nodes.get(id) as Node;
    const seen: boolean[] = [];
    for (const machine of machines.values()) {
      const apply = machine.apply.bind(machine);
      machine.apply = (entries) => {
        seen.push(host.isReplaying);
        apply(entries);
      };
    }
    await cluster.run(500);
    // Each replica needs three slices. The first one is applied when the replica opens.
    expect(seen.slice(4, 8)).toEqual([true, true, true, true]);
    expect(cluster.shards.map((shard) => cluster.words(id, shard).length)).toEqual([24, 24, 24, 24]);
    expect(host.isReplaying).toBe(false);
  });

  it('answers reads on the leader when a quorum confirms it, and refuses them on a follower', async () => {
    const cluster = await Cluster.started();
    await cluster.write('a');
    const answers: boolean[] = [];
    cluster.leader().shard.read((confirmed) => answers.push(confirmed));
    cluster.followers()[0]?.shard.read((confirmed) => answers.push(confirmed));
    await cluster.run(50);
    expect(answers.sort()).toEqual([false, true]);
  });

  it('settles what a cut-off leader took as unknown when it steps down', async () => {
    const cluster = await Cluster.started();
    const { id, shard } = cluster.leader();
    const others = NODES.filter((other) => other !== id);
    for (const other of others) {
      cluster.network.cut(id, other);
      cluster.network.cut(other, id);
    }
    let fate: Fate | null = null;
    expect(shard.propose(Buffer.from('lost'), (settled) => (fate = settled)).type).toBe('accepted');
    await cluster.run(800);
    expect(fate).toBe(null);
    await cluster.run(400);
    expect(fate).toEqual({ type: 'unknown' });
    await cluster.run(2_800);
    expect(await cluster.write('kept')).toMatchObject({ type: 'applied' });
    cluster.network.heal();
    await cluster.run(2_000);
    expect(cluster.words(id)).toEqual(['kept']);
  });

  it('settles a proposal as overwritten if its leader hears the next one in time', async () => {
    const cluster = await Cluster.started();
    const { id, shard } = cluster.leader();
    const others = NODES.filter((other) => other !== id);
    for (const other of others) cluster.network.refuse(id, other);
    for (const other of others) cluster.network.refuse(other, id);
    await cluster.run(10);
    let fate: Fate | null = null;
    shard.propose(Buffer.from('lost'), (settled) => (fate = settled));
    await cluster.run(700);
    cluster.network.heal();
    await cluster.run(500);
    expect(fate).toEqual({ type: 'overwritten' });
  });

  it('replaces a leader whose process is gone in well under an election timeout', async () => {
    const cluster = await Cluster.started();
    cluster.kill(cluster.leader().id);
    await cluster.run(450);
    expect(await cluster.write('after')).toMatchObject({ type: 'applied' });
  });

  it('does not hold for sure after a pause until a quorum answered again', async () => {
    const cluster = await Cluster.started();
    const { node, shard } = cluster.leader();
    node.process.pause(600);
    await cluster.run(599);
    expect(shard.leadsForSure()).toBe(false);
    await cluster.run(300);
    expect(node.host.pauses().count).toBe(1);
    expect(cluster.leader().shard.leadsForSure()).toBe(true);
  });

  it('sends the heartbeats of all shards in one frame per node and interval', async () => {
    const cluster = await Cluster.started({ shards: 24 });
    await cluster.run(2_000);
    const before = [...cluster.nodes.values()].reduce((sum, { frames }) => sum + frames, 0);
    await cluster.run(1_000);
    const frames = [...cluster.nodes.values()].reduce((sum, node) => sum + node.frames, 0) - before;
    // Three nodes, two peers each, ten beats a second, requests and answers.
    expect(frames).toBeLessThanOrEqual(3 * 2 * 10 * 2 + 12);
  });

  it('keeps applied entries of all shards within one limit, without the frames they came in', async () => {
    const cluster = await Cluster.started({ shards: 24 });
    const busy = 'x'.repeat(300);
    for (let round = 0; round < 40; round += 1) {
      for (const shard of cluster.shards) {
        const word = shard === SHARD ? busy.repeat(100) : '.';
        cluster.leader(shard).shard.propose(Buffer.from(word), () => undefined);
      }
      await cluster.run(10);
    }
    await cluster.run(500);
    for (const { machines, host } of cluster.nodes.values()) {
      const buffers = new Set<ArrayBufferLike>();
      for (const { kept } of machines.values()) for (const { data } of kept) buffers.add(data.buffer);
      const bytes = [...buffers].reduce((sum, { byteLength }) => sum + byteLength, 0);
      expect(bytes).toBeLessThanOrEqual(2 * CACHE_BYTES);
      expect(host.cachedBytes()).toBeLessThanOrEqual(CACHE_BYTES);
    }
    for (const id of NODES) expect(cluster.words(id, 2 as ShardId)).toHaveLength(40);
  });

  it('closes a shard whose state machine breaks, and only that one', async () => {
    const cluster = await Cluster.started({ shards: 2 });
    const { node, shard } = cluster.leader();
    const toldStore: ShardId[] = [];
    node.host.store.noteFault = (faulty) => toldStore.push(faulty);
    shard.propose(Buffer.from('poison'), () => undefined);
    await cluster.run(300);
    expect(node.faults).toEqual(['1: a command of version 9']);
    expect(toldStore).toEqual([SHARD]);
    expect(node.host.get(SHARD)).toBeUndefined();
    expect(await cluster.write('fine', 2 as ShardId)).toMatchObject({ type: 'applied' });
  });

  it('brings a follower that fell behind the log up with an image', async () => {
    const cluster = await Cluster.started();
    const behind = cluster.followers()[0]?.id as NodeId;
    cluster.kill(behind);
    await cluster.run(1_000);
    const words = Array.from({ length: 120 }, (_, n) => `w${n}`);
    for (const word of words) await cluster.write(word);
    await cluster.run(3_000);
    await cluster.start(behind);
    await cluster.run(3_000);
    expect(cluster.words(behind)).toEqual(words);
    expect(cluster.nodes.get(behind)?.machines.get(SHARD)?.restored).toBe(1);
    expect(await cluster.write('more')).toMatchObject({ type: 'applied' });
    await cluster.run(200);
    expect(cluster.words(behind)).toEqual([...words, 'more']);
  });

  it('hands leadership over when asked', async () => {
    const cluster = await Cluster.started();
    const target = cluster.followers()[0];
    expect(cluster.leader().shard.transfer(target?.shard.replica as ReplicaId)).toBe(null);
    await cluster.run(300);
    expect(cluster.leader().id).toBe(target?.id);
  });

  it('lets the state machine commit before a transfer, and tells it when that is over', async () => {
    const cluster = await Cluster.started();
    const { id, shard } = cluster.leader();
    const [target, other] = cluster.followers().map((one) => one.shard.replica) as [ReplicaId, ReplicaId];
    const preparation = { ready: () => {}, ends: 0 };
    (cluster.nodes.get(id)?.machines.get(SHARD) as Words).prepareTransfer = (ready) => {
      preparation.ready = ready;
      return () => preparation.ends++;
    };
    const answers = [shard.replica, target, target, other].map((to) => shard.transfer(to));
    expect(answers).toEqual(['alreadyLeader', null, null, 'transferring']);
    expect(await cluster.write('last')).toMatchObject({ type: 'applied' });
    expect([cluster.leader().id, preparation.ends]).toEqual([id, 0]);
    preparation.ready();
    await cluster.run(300);
    expect([cluster.leader().shard.replica, preparation.ends]).toEqual([target, 1]);
  });

  it('changes members through a joint state and settles with the final one', async () => {
    const cluster = await Cluster.started();
    const { shard } = cluster.leader();
    const removed = cluster.followers()[0]?.shard.replica as ReplicaId;
    const voters = NODES.map((node) => replicaOf(SHARD, node)).filter((replica) => replica !== removed);
    let fate: Fate | null = null;
    shard.change({ voters, learners: [] }, (settled) => (fate = settled));
    await cluster.run(500);
    expect(fate).toMatchObject({ type: 'applied' });
    expect(shard.status().configuration).toMatchObject({ voters, outgoing: [] });
  });

  it('finds everything that was acknowledged after all nodes were killed', async () => {
    const cluster = await Cluster.started();
    const words = Array.from({ length: 80 }, (_, n) => `w${n}`);
    for (const word of words) await cluster.write(word);
    for (const id of NODES) cluster.kill(id);
    for (const id of NODES) await cluster.start(id);
    await cluster.run(4_000);
    for (const id of NODES) expect(cluster.words(id)).toEqual(words);
  });

  it('settles as unknown what is pending when it stops', async () => {
    const cluster = await Cluster.started();
    const { node, shard } = cluster.leader();
    const fates: (Fate | boolean)[] = [];
    shard.propose(Buffer.from('late'), (fate) => fates.push(fate));
    shard.read((confirmed) => fates.push(confirmed));
    await node.host.stop();
    expect(fates).toEqual([{ type: 'unknown' }, false]);
    expect(shard.propose(Buffer.from('more'), () => undefined).type).toBe('refused');
  });

  it('ignores garbage frames', async () => {
    const cluster = await Cluster.started();
    const { node, id } = cluster.leader();
    const other = NODES.find((candidate) => candidate !== id) as NodeId;
    const sender = cluster.network.attach(other, new SimulatedProcess(cluster.scheduler, other, 1));
    await cluster.run(50);
    sender.send(id, 'bulk', [Uint8Array.from([1, 1, 0, 99, 1, 2])]);
    sender.send(id, 'bulk', [Uint8Array.from([2, 7])]);
    await cluster.run(50);
    expect(node.host.garbageFrames).toBe(2);
    expect(node.faults).toEqual([]);
  });
});
