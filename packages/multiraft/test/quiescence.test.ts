import { describe, expect, it } from 'vitest';
import type { NodeId } from '../src/ports.ts';
import { Cluster, NODES, SHARD } from './cluster.ts';

/** Frames with messages of shards that left any node within `milliseconds`. */
async function raftFrames(cluster: Cluster, milliseconds: number): Promise<number> {
  const sent = (): number => [...cluster.nodes.values()].reduce((sum, { raftFrames: n }) => sum + n, 0);
  const before = sent();
  await cluster.run(milliseconds);
  return sent() - before;
}

/** A cluster whose shards have been idle for long enough. */
async function quiescent(shards = 1): Promise<Cluster> {
  const cluster = await Cluster.started({ shards });
  await cluster.run(2_000);
  expect(await raftFrames(cluster, 1_000)).toBe(0);
  return cluster;
}

/** Milliseconds until another node than `former` leads for sure. */
async function newLeader(cluster: Cluster, former: NodeId): Promise<number> {
  const started = cluster.scheduler.now;
  for (;;) {
    await cluster.run(5);
    const led = [...cluster.nodes].some(
      ([id, { host }]) => id !== former && host.get(SHARD)?.leadsForSure() === true,
    );
    if (led) return cluster.scheduler.now - started;
    if (cluster.scheduler.now - started > 20_000) throw new Error('no new leader within 20 s');
  }
}

type Leader = ReturnType<Cluster['leader']>;

const NEVER = 1e9;

function cutOff({ network }: Cluster, { id }: Leader): void {
  for (const other of NODES) {
    if (other === id) continue;
    network.cut(id, other);
    network.cut(other, id);
  }
}

/** Milliseconds without a leader after `strike` came upon a shard that was idle for long. */
async function failOver(
  seed: number,
  quiescenceMilliseconds: number,
  strike: (cluster: Cluster, leader: Leader) => unknown,
): Promise<number> {
  const cluster = new Cluster({ seed, quiescenceMilliseconds });
  for (const id of NODES) await cluster.start(id);
  await cluster.run(6_000);
  const leader = cluster.leader();
  await strike(cluster, leader);
  return newLeader(cluster, leader.id);
}

describe('a quiescent shard', () => {
  it('sends nothing, and its leader still leads for sure', async () => {
    const cluster = await quiescent(20);
    const leaders = cluster.shards.map((shard) => cluster.leader(shard).id);
    await cluster.run(60_000);
    expect(await raftFrames(cluster, 1_000)).toBe(0);
    expect(cluster.shards.map((shard) => cluster.leader(shard).id)).toEqual(leaders);
  });

  it('takes a command at once, and becomes quiescent again', async () => {
    const cluster = await quiescent();
    const began = cluster.scheduler.now;
    expect(await cluster.write('hello')).toMatchObject({ type: 'applied' });
    expect(cluster.scheduler.now - began).toBeLessThan(20);
    await cluster.run(1_500);
    for (const id of NODES) expect(cluster.words(id)).toEqual(['hello']);
    expect(await raftFrames(cluster, 1_000)).toBe(0);
  });

  it('answers reads after a round of heartbeats', async () => {
    const cluster = await quiescent();
    const answers: boolean[] = [];
    cluster.leader().shard.read((confirmed) => answers.push(confirmed));
    await cluster.run(20);
    expect(answers).toEqual([true]);
  });

  it('has a new leader well within an election timeout when the process of the old one is gone', async () => {
    const cluster = await quiescent();
    const { id } = cluster.leader();
    cluster.kill(id);
    expect(await newLeader(cluster, id)).toBeLessThan(500);
  });

  it('has a new leader as soon as any other shard when the old one is cut off', async () => {
    for (let seed = 1; seed <= 5; seed += 1) {
      const usual = await failOver(seed, NEVER, cutOff);
      expect(Math.abs((await failOver(seed, 500, cutOff)) - usual)).toBeLessThanOrEqual(25);
    }
  });

  it('has a new leader a heartbeat later when the old one is closed while its node goes on', async () => {
    const close = (_cluster: Cluster, { node }: Leader): Promise<void> => node.host.close(SHARD);
    for (let seed = 1; seed <= 5; seed += 1) {
      const usual = await failOver(seed, NEVER, close);
      expect(Math.abs((await failOver(seed, 500, close)) - usual)).toBeLessThanOrEqual(125);
    }
  });

  it('has a leader that is cut off and steps down', async () => {
    const cluster = await quiescent();
    const leader = cluster.leader();
    cutOff(cluster, leader);
    await cluster.run(625);
    expect(leader.shard.leadsForSure()).toBe(false);
    await cluster.run(600);
    expect(leader.shard.status().role).not.toBe('leader');
  });

  it('never has a second leader for sure, whoever is cut off from whom', async () => {
    for (const [from, to] of [
      [0, 1],
      [0, 2],
      [1, 0],
      [2, 0],
      [1, 2],
      [2, 1],
    ] as const) {
      const cluster = await quiescent();
      const { id } = cluster.leader();
      const order = [id, ...NODES.filter((other) => other !== id)];
      cluster.network.cut(order[from] as NodeId, order[to] as NodeId);
      for (let n = 0; n < 1_000; n += 1) {
        await cluster.run(5);
        const leaders = [...cluster.nodes.values()].filter(({ host }) => host.get(SHARD)?.leadsForSure());
        expect(leaders.length).toBeLessThan(2);
      }
    }
  });

  it('notices that the process of its leader was replaced by another one', async () => {
    const cluster = await quiescent();
    const { id } = cluster.leader();
    cluster.kill(id);
    await cluster.start(id);
    await cluster.run(5_000);
    expect(await cluster.write('hello')).toMatchObject({ type: 'applied' });
  });

  it('is quiescent without a node that is gone, and brings it up to date when it is back', async () => {
    const cluster = await quiescent();
    const gone = cluster.followers()[0]?.id as NodeId;
    cluster.kill(gone);
    await cluster.write('hello');
    await cluster.run(4_000);
    expect(await raftFrames(cluster, 1_000)).toBe(0);
    await cluster.start(gone);
    await cluster.run(2_000);
    expect(cluster.words(gone)).toEqual(['hello']);
    expect(await raftFrames(cluster, 1_000)).toBe(0);
  });

  it('stays so when a process stands still for less than an election timeout', async () => {
    const cluster = await quiescent();
    const { node, shard } = cluster.leader();
    for (const { process } of [node, cluster.followers()[0]?.node ?? node]) {
      process.pause(600);
      expect(await raftFrames(cluster, 1_000)).toBe(0);
      expect(shard.leadsForSure()).toBe(true);
    }
  });

  it.each([1_000, 5_000])('stays so when all processes stand still together for %i ms', async (length) => {
    const cluster = await quiescent(6);
    const leaders = cluster.shards.map((shard) => cluster.leader(shard).shard);
    let frames = 0;
    for (const { process } of cluster.nodes.values()) {
      process.pause(length);
      frames += await raftFrames(cluster, 300);
    }
    expect(frames + (await raftFrames(cluster, length + 2_000))).toBe(0);
    expect(leaders.filter((leader) => leader.leadsForSure())).toHaveLength(6);
  });

  it('hands leadership over', async () => {
    const cluster = await quiescent();
    const { id, shard } = cluster.leader();
    const target = cluster.followers()[0];
    expect(shard.transfer(target?.shard.replica as typeof shard.replica)).toBeNull();
    expect(await newLeader(cluster, id)).toBeLessThan(100);
  });
});
