/** Faults that make replicas late. All nodes go on serving. */
import { META_SHARD, type NodeId, type ShardId } from '@seriatim/multiraft';
import type { Scene } from '../operations/scene.ts';

/** Most leaders hand over. Sometimes they then miss the election, and believe that they lead. */
export function handOver(scene: Scene): void {
  const { knowledge, random, world } = scene;
  const shards = [...world.nodes.values()].flatMap(({ partitions }) =>
    [...partitions.all()].map(({ shard }) => shard.id),
  );
  const areDeaf = random.chance(0.25);
  scene.hasHadFault = true;
  knowledge.trouble(0);
  for (const shard of new Set(random.chance(0.2) ? [META_SHARD, ...shards] : shards)) {
    const node = random.chance(0.7) ? world.handOver(shard, random) : undefined;
    if (node !== undefined && areDeaf) deafen(scene, node, shard, random.between(200, 1_500));
  }
}

/** One follower of the meta shard learns nothing for some seconds. */
export function lagMeta(scene: Scene): void {
  const { active, founders, random, world } = scene;
  // Two deaf replicas would only stop the shard.
  if (active.has('lag')) return;
  const leader = world.leaderOf(META_SHARD)?.node;
  const milliseconds = random.between(1_000, 5_000);
  deafen(scene, random.pick(founders.filter((node) => node !== leader)), META_SHARD, milliseconds);
  active.add('lag');
  scene.begin(scene.sleep(milliseconds).then(() => active.delete('lag')));
}

/** For some seconds, many answers between nodes take long. */
export function slowAnswers({ knowledge, now, random, world }: Scene): void {
  const [milliseconds, delayMax] = [random.between(500, 4_000), random.pick([300, 3_000])];
  knowledge.trouble(milliseconds + delayMax);
  world.answerDelay = () =>
    world.scheduler.now < now + milliseconds && random.chance(0.4) ? random.between(0, delayMax) : 0;
}

function deafen({ knowledge, world }: Scene, node: NodeId, shard: ShardId, milliseconds: number): void {
  world.note(`shard ${shard} on node ${node} is deaf for ${Math.round(milliseconds)} ms`);
  knowledge.trouble(milliseconds);
  world.deafen(node, shard, milliseconds);
}
