/** A cluster that begins at the feature level before ids, and is upgraded. */
import { CALLS } from '../operations/ledger.ts';
import type { CallScene } from './call-scene.ts';

/** The action's name. It takes place once, before all other actions. */
export const UPGRADE = 'upgrade';
export const LEVEL_WITHOUT_IDS = 8;

/**
 * Restarts each node with this program's level, and finishes the upgrade. Until then, ids and calls
 * must be refused, and plain sends must work. The refused orders are repeated later.
 */
export async function upgrade(calls: CallScene): Promise<void> {
  const { scene } = calls;
  const { clients, world } = scene;
  await tryOldLevel(calls);
  world.olderLevel = undefined;
  for (const node of scene.founders) {
    scene.kill(node, 0);
    await scene.until('upgrade', async () => {
      const { nodes } = await clients.admin.nodes.list();
      const isNew = nodes.some(({ id, featureLevel }) => id === node && featureLevel > LEVEL_WITHOUT_IDS);
      return isNew && world.nodes.get(node)?.meta.ready === true ? undefined : `node ${node} is not back`;
    });
  }
  await tryOldLevel(calls);
  await scene.until('upgrade', () => clients.cluster.admin.cluster.finishUpgrade().then(() => undefined));
  scene.hasHadFault = true;
}

async function tryOldLevel(calls: CallScene): Promise<void> {
  const { scene, callers } = calls;
  const group = scene.random.pick(scene.groups);
  for (const way of ['call', 'raw', 'send'] as const) {
    const order = calls.order(group);
    calls.orders.push(order);
    await scene.until('upgrade', async () => {
      const { code } = await callers.attempt(order, way);
      if (calls.copies(order).length > 0) scene.world.faults.push(`upgrade: an early ${way} is stored`);
      return code === 'UNSUPPORTED' ? undefined : `an early ${way} gets ${code}`;
    });
    scene.count('refusedBeforeUpgrade');
  }
  await scene.until('upgrade', async () => {
    const { code } = await callers.attempt(calls.order(group, 'silent'), 'plain');
    return code && `a send without an id to ${CALLS} gets ${code}`;
  });
}
