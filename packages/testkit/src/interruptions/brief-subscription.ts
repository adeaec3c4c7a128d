import type { RefusalError } from '@seriatim/protocol';
import { DEAD_LETTERS } from '../operations/ledger.ts';
import type { Scene } from '../operations/scene.ts';
import { atEachNode } from './node-views.ts';

const LOOKS = 10;
const PAUSE_MILLISECONDS = 400;

/** Creates a subscription, asks each node about it for a while, and deletes it. */
export async function subscribeBriefly(scene: Scene): Promise<void> {
  const { clients, random, world } = scene;
  const place = { topic: DEAD_LETTERS, name: `brief-${world.events.length}` };
  await clients.admin.subscriptions.create(place);
  let mustExist = true;
  for (let left = LOOKS; left > 0; left--) {
    atEachNode(scene, ({ answer, node }, deadline) =>
      answer('ListSubscriptionActions', { ...place, group: '', limit: 0 }, deadline).catch(
        (error: RefusalError) => {
          if (!mustExist || error.code !== 'UNKNOWN_SUBSCRIPTION') throw error;
          world.faults.push(`denied: ${place.name} exists, but node ${node} says "${error.message}"`);
        },
      ),
    );
    await scene.sleep(random.exponential(PAUSE_MILLISECONDS));
  }
  mustExist = false;
  await clients.admin.subscriptions.delete(place.topic, place.name);
}
