/** A cluster that begins at the feature level of the previous release, and is upgraded. */
import { FEATURE_LEVEL } from '@seriatim/broker/internal';
import { PREVIOUS_LEVEL } from '../nodes/simulated-cluster.ts';
import type { CallScene } from './call-scene.ts';
import type { Order } from './callers.ts';

/** The action's name. It takes place once, before all other actions. */
export const UPGRADE = 'upgrade';

/**
 * Restarts each node with this program's level, and finishes the upgrade. Callers make orders
 * before each restart and before the finish, and repeat them all afterwards.
 */
export async function upgrade(calls: CallScene): Promise<void> {
  const { scene } = calls;
  const { clients, world } = scene;
  const orders: Order[] = [];
  const makeOrder = async (): Promise<void> => {
    const order = calls.order(scene.random.pick(scene.groups));
    orders.push(order);
    await calls.begin(order);
  };
  scene.hasHadFault = true;
  world.olderLevel = undefined;
  for (const node of scene.founders) {
    await makeOrder();
    scene.kill(node, 0);
    await scene.until('upgrade', async () => {
      const { nodes, featureLevel } = await clients.admin.nodes.list();
      if (featureLevel > PREVIOUS_LEVEL) world.faults.push('upgrade: the level rises before the finish');
      const isNew = nodes.some((one) => one.id === node && one.featureLevel === FEATURE_LEVEL);
      return isNew && world.nodes.get(node)?.meta.ready === true ? undefined : `node ${node} is not back`;
    });
  }
  await makeOrder();
  await scene.until('upgrade', async () => {
    const level = await clients.cluster.admin.cluster.finishUpgrade();
    return level === FEATURE_LEVEL ? undefined : `the finish gives level ${level}`;
  });
  for (const order of orders) await calls.repeat(order, 'repeatsAfterUpgrade');
}
