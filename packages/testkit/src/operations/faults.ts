/** What happens to nodes and consumers. Each fault ends by itself. */
import type { NodeId } from '@seriatim/multiraft';
import { peerAddressOf } from '../nodes/node-addresses.ts';
import type { Action } from './actions.ts';
import { type Change, ORDERS } from './ledger.ts';
import type { Scene } from './scene.ts';

const MINUTE = 60_000;
const DAY = 24 * 60 * MINUTE;
const CLOCK_ERRORS = [MINUTE, 120 * MINUTE, 8 * DAY, 365 * DAY];
/** Below this much free space, a simulated node refuses messages. */
const REFUSE_BYTES = 2 * 1024 * 1024;
const ADDED_NODE = 4 as NodeId;

export const FAULTS: Readonly<Record<string, Action>> = {
  kill: (scene) => scene.kill(anyNode(scene), duration(scene)),
  killAfterMessage: (scene) => killAfter(scene, 'message'),
  killAfterLetter: (scene) => killAfter(scene, 'letter'),
  killAfterRemoval: (scene) => killAfter(scene, 'removal'),
  killAfterGroupEnd: (scene) => killAfter(scene, 'groupEnd'),
  killAfterSleep: (scene) => killAfter(scene, 'sleep'),
  killAfterWake: (scene) => killAfter(scene, 'wake'),
  killAfterLastingSleep: (scene) => killAfter(scene, 'lastingSleep'),
  killAfterLastingWake: (scene) => killAfter(scene, 'lastingWake'),
  damageIndex: (scene) => {
    const kind = scene.random.pick(['bits', 'zeros', 'deletion', 'older copy'] as const);
    for (const node of scene.random.chance(0.5) ? scene.founders : [anyNode(scene)])
      scene.world.index(node).damage(kind);
    countIfStatesSleep(scene, 'indexesDamagedAsleep');
  },
  deleteIndex: (scene) => {
    for (const node of scene.random.chance(0.5) ? [...scene.world.processes.keys()] : [anyNode(scene)]) {
      scene.kill(node, duration(scene));
      scene.world.index(node).erase();
    }
    countIfStatesSleep(scene, 'indexesDeletedAsleep');
  },
  powerCut: (scene) => {
    for (const node of [...scene.world.processes.keys()]) scene.kill(node, duration(scene));
  },
  freeze: (scene) => {
    const milliseconds = duration(scene);
    scene.knowledge.trouble(milliseconds);
    scene.world.processes.get(anyNode(scene))?.pause(milliseconds);
  },
  cutOff: (scene) => {
    const { network, processes } = scene.world;
    const [node, milliseconds] = [anyNode(scene), duration(scene)];
    scene.knowledge.trouble(milliseconds);
    if (processes.size > 1) scene.count('splits');
    for (const other of processes.keys()) {
      network.cut(node, other);
      network.cut(other, node);
    }
    scene.begin(scene.sleep(milliseconds).then(() => network.heal()));
  },
  killConsumer: (scene) => {
    scene.consumers.shift()?.process.kill();
    scene.begin(scene.sleep(duration(scene)).then(() => scene.consumers.length < 2 && scene.addConsumer()));
  },
  consumersAway: (scene) =>
    alone(scene, 'consumers', async () => {
      for (const { process } of scene.consumers.splice(0)) process.kill();
      await scene.sleep(scene.random.between(3_000, 6_000));
      scene.addConsumer();
    }),
  clockJump: (scene) => {
    const { random, world, badClock: node } = scene;
    const error = random.pick(CLOCK_ERRORS) * random.pick([-1, 1]);
    alone(scene, 'clock', async () => {
      world.note(`the clock of node ${node} is wrong by ${error} ms`);
      world.setClockError(node, error);
      scene.timers.isTimeLost = scene.founders.length === 1;
      await scene.sleep(random.chance(0.1) ? 70_000 : random.exponential(4_000));
      world.note(`the clock of node ${node} is right`);
      world.setClockError(node, 0);
    });
  },
  smallDisk: (scene) => {
    const node = anyNode(scene);
    alone(scene, `disk ${node}`, async () => {
      const disk = scene.world.disk(node);
      const { capacityBytes } = disk;
      const period = { from: scene.now, until: scene.now + 2_000 + duration(scene) };
      // Nodes look at their free space every 2 s.
      scene.retention.fullDisks.push({ ...period, until: period.until + 2_000 });
      scene.knowledge.trouble(period.until - period.from);
      disk.capacityBytes = disk.usedBytes + REFUSE_BYTES + scene.random.pick([-1_500_000, -1, 1_000, 30_000]);
      await scene.sleep(period.until - period.from);
      disk.capacityBytes = capacityBytes;
    });
  },
  wipeNode: (scene) => {
    // With a second lost disk, or with a single node, messages may be lost.
    if (scene.founders.length < 3 || scene.active.has('wiped')) return;
    const node = anyNode(scene);
    scene.active.add('wiped');
    scene.kill(node, duration(scene));
    scene.world.erase(node);
    scene.count('nodesWiped');
    countIfStatesSleep(scene, 'nodesWipedAsleep');
  },
  addNode: (scene) => addNode(scene),
  removeNode: async (scene) => {
    if (scene.founders.length < 3 || scene.active.has('removed')) return;
    await addNode(scene);
    scene.active.add('removed');
    await scene.clients.admin.nodes.remove(anyNode(scene));
    scene.count('nodesReplaced');
    countIfStatesSleep(scene, 'nodesReplacedAsleep');
  },
};

async function addNode(scene: Scene): Promise<void> {
  if (scene.founders.length < 3 || scene.active.has('added')) return;
  scene.active.add('added');
  await scene.clients.admin.nodes.add(ADDED_NODE, peerAddressOf(ADDED_NODE));
}

/** Kills the node that applies the next such change first, before it can tell anybody. */
function killAfter(scene: Scene, wanted: Change): void {
  scene.ledger.onChange = (change, node) => {
    if (change !== wanted) return;
    scene.ledger.onChange = () => {};
    scene.count('killsAfterCommit');
    if (change === 'lastingSleep') scene.count('killsAfterLastingSleep');
    if (change === 'lastingWake') scene.count('killsAfterLastingWake');
    scene.kill(node, duration(scene));
  };
}

function countIfStatesSleep(scene: Scene, name: string): void {
  if (scene.ledger.sleepers.hasStates(ORDERS)) scene.count(name);
}

/** Begins a fault, unless the one with this name still lasts. */
function alone(scene: Scene, name: string, fault: () => Promise<void>): void {
  if (scene.active.has(name)) return;
  scene.active.add(name);
  scene.begin(fault().finally(() => scene.active.delete(name)));
}

const anyNode = ({ random, world, founders }: Scene): NodeId =>
  random.pick(world.processes.size > 0 ? [...world.processes.keys()] : founders);

const duration = ({ random }: Scene): number => Math.min(random.exponential(800), 4_000);
