/** A node answers a call whose caller has restarted meanwhile. */
import { decodeOrderedProduceResponse } from '@seriatim/protocol';
import { expect, test, vi } from 'vitest';
import { LateScene } from './late-scene.ts';

const SENDS = 20;
const UNUSED_KIND = 250;
const RESTART_MILLISECONDS = 1_500;
/** The old answers arrive while the new process waits for its own. */
const ANSWER_MILLISECONDS = RESTART_MILLISECONDS + 1_000;

async function restart(scene: LateScene, node: number) {
  scene.world.kill(node);
  scene.world.start(node, [1, 2, 3]);
  await scene.sleep(RESTART_MILLISECONDS);
  return scene.world.nodes.get(node);
}

/** Sends one message after the other through `node`, without waiting for the receipts. */
async function send(scene: LateScene, node): Promise<Promise<number>[]> {
  const request = { topic: 't', messages: [{ messageGroup: 'g', value: btoa('x') }] };
  const sequences = [];
  for (let sent = 0; sent < SENDS; sent++) {
    const answer = scene.call('OrderedProduce', request, undefined, node);
    sequences.push(answer.then((bytes) => decodeOrderedProduceResponse(bytes).sequences[0]));
    await scene.sleep(10);
  }
  return sequences;
}

test('a send does not get the receipt that was on its way to an earlier process', () =>
  LateScene.run(async (scene) => {
    const { follower, world } = scene;
    const earlier = await restart(scene, follower.node);
    world.answerDelay = () => ANSWER_MILLISECONDS;
    await send(scene, earlier);
    world.answerDelay = () => 0;
    const later = await restart(scene, follower.node);
    world.answerDelay = () => ANSWER_MILLISECONDS;
    const sequences = await Promise.all(await send(scene, later));
    // The scene begins with one message.
    expect(sequences).toEqual(Array.from({ length: SENDS }, (_, at) => 2 + SENDS + at));
  }));

test('a node sends no answer once it has seen a newer process of the caller', () =>
  LateScene.run(async (scene) => {
    const { follower, partitionLeader: callee } = scene;
    let answer: (parts: Uint8Array[]) => void;
    const handler = vi.fn(() => new Promise((resolve) => (answer = resolve)));
    callee.calls.handle(UNUSED_KIND, handler);
    void follower.calls.call(callee.node, UNUSED_KIND, [], follower.clock.now() + 60_000);
    await scene.sleep(100);
    expect(handler).toHaveBeenCalledOnce();
    await restart(scene, follower.node);
    const frames = vi.spyOn(callee.paths, 'send');
    const body = Buffer.from('late');
    answer([body]);
    await scene.sleep(100);
    expect(frames.mock.calls.flat(2)).not.toContain(body);
  }));
