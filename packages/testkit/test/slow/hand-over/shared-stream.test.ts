/** Two partitions share a consumer's stream. One moves while the other's transfer is delayed. */
import type { ConsumedMessage } from '@seriatim/client';
import type { Shard, ShardId } from '@seriatim/multiraft';
import { expect, it } from 'vitest';
import { dropOrders } from '../../hand-over/drop-orders.ts';
import { NAMES, type WorkScene, withWorkScene } from '../work/simulated-worker.ts';

const VALUES = [...'abcdefgh'].flatMap((group) => [`${group}1`, `${group}2`]);
const [MOVING, DELAYED] = [0, 1];

function replicaOf(scene: WorkScene, node: number, partition: number): Shard {
  const { host, state } = scene.node(node);
  return host.get(state.topic(NAMES.topic)?.partitions[partition]?.shard as ShardId) as Shard;
}

function beginTransfer(scene: WorkScene, partition: number, to: number): void {
  const { replica } = replicaOf(scene, to, partition);
  expect(replicaOf(scene, scene.leader(partition), partition).transfer(replica)).toBeNull();
}

async function move(scene: WorkScene, partition: number, to: number): Promise<void> {
  if (scene.leader(partition) !== to) beginTransfer(scene, partition, to);
  await scene.until(() => scene.leader(partition) === to);
}

it('a consumer learns of a durable acknowledgement behind a row that waits', () =>
  withWorkScene({ partitions: 2 }, async (scene) => {
    const { cluster, leader, follower, send, sleep, until } = scene;
    await send(VALUES);
    await move(scene, DELAYED, leader(MOVING));
    const consumer = cluster.consumer(NAMES);
    const lost: string[] = [];
    consumer.events.on('connected', () => {}).on('leaseLost', ({ code }) => lost.push(code));
    const taken: ConsumedMessage[] = [];
    const loop = (async () => {
      for await (const message of consumer) taken.push(message);
    })();
    await until(() => taken.length === VALUES.length);
    const firstOf = (partition: number): ConsumedMessage =>
      taken.find((message) => message.partition === partition) as ConsumedMessage;
    firstOf(MOVING).nack({ delay: 0 });
    await until(() => taken.length === VALUES.length + 2);
    const retried = taken.at(-2) as ConsumedMessage;
    expect([retried.attempt, leader(DELAYED)]).toEqual([2, leader(MOVING)]);

    const successor = follower(MOVING);
    const orders = dropOrders(replicaOf(scene, successor, DELAYED));
    beginTransfer(scene, DELAYED, successor);
    await sleep(200);
    firstOf(DELAYED).ack();
    await sleep(20);
    retried.ack();
    await move(scene, MOVING, successor);
    await sleep(3_000);
    orders.mockRestore();

    expect([lost, taken.length]).toEqual([[], VALUES.length + 2]);
    for (const message of taken) if (!message.settled) message.ack();
    await consumer.close();
    await loop;
  }));
