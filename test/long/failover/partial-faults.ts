/** Faults that leave a connected majority with working disks. */
import { pause } from '../../../scripts/lib/node-process.mjs';
import type { HalfFailingCluster } from './half-failing-cluster.ts';

const BEFORE_MILLISECONDS = 1_000;
const FAULT_MILLISECONDS = 4_000;
/** A healed link is used again after 5 s, and a node that was unfit leads again after 10 s. */
const AFTER_MILLISECONDS = { link: 6_000, node: 12_000 };
const STALLS = 3;

/** M leads the meta shard when a fault begins. A and B are the next two nodes. */
const ROLES = ['M', 'A', 'B'] as const;
type Role = (typeof ROLES)[number];
type Roles = Readonly<Record<Role, number>>;

/** One row of the table. */
export interface PartialFault {
  readonly name: string;
  /** Runs the load before, during and after the fault. The fault lasts until its work is done. */
  readonly play: (cluster: HalfFailingCluster) => Promise<void>;
}

const PAIRS = ROLES.flatMap((from) => ROLES.flatMap((to) => (from === to ? [] : [[from, to] as const])));

const LINK_FAULTS: readonly PartialFault[] = [
  ...PAIRS.filter(([one, other]) => ROLES.indexOf(one) < ROLES.indexOf(other)).map(([one, other]) =>
    networkFault(`link ${one}-${other} cut`, 'link', ({ network }, roles) => {
      network.cut(roles[one], roles[other]);
      network.cut(roles[other], roles[one]);
    }),
  ),
  ...PAIRS.map(([from, to]) =>
    networkFault(`nothing from ${from} to ${to}`, 'link', ({ network }, roles) =>
      network.cut(roles[from], roles[to]),
    ),
  ),
];

/**
 * Each series needs a new cluster. After many faults of one node, the balancer would wait for
 * minutes before it gives that node its leaders again.
 */
export const FAULT_SERIES: readonly (readonly PartialFault[])[] = [
  [...LINK_FAULTS, ...nodeFaults('M')],
  nodeFaults('A'),
  ...(['M', 'A'] as const).map((role) => [
    { name: `${role} stalled ${STALLS} times`, play: (cluster: HalfFailingCluster) => stall(cluster, role) },
  ]),
];

function nodeFaults(role: Role): PartialFault[] {
  return [
    nodeFault(role, 'deaf'),
    nodeFault(role, 'mute'),
    nodeFault(role, 'isolated'),
    networkFault(`${role} behind a firewall`, 'node', ({ network }, roles) => network.wall(roles[role])),
  ];
}

function nodeFault(role: Role, fault: 'deaf' | 'mute' | 'isolated'): PartialFault {
  return networkFault(`${role} ${fault}`, 'node', ({ ids, network }, { [role]: victim }) => {
    for (const other of ids.filter((id) => id !== victim)) {
      if (fault !== 'mute') network.cut(other, victim);
      if (fault !== 'deaf') network.cut(victim, other);
    }
  });
}

function networkFault(
  name: string,
  kind: keyof typeof AFTER_MILLISECONDS,
  strike: (cluster: HalfFailingCluster, roles: Roles) => void,
): PartialFault {
  const play = async (cluster: HalfFailingCluster): Promise<void> => {
    await cluster.calm();
    const roles = await rolesIn(cluster);
    await suffer(cluster, () => strike(cluster, roles));
    cluster.network.heal();
    await cluster.use(AFTER_MILLISECONDS[kind]);
    await cluster.finish();
  };
  return { name, play };
}

/**
 * The disk of each new leader of meta stalls at once. The disk of another node stalls each time
 * that this node leads partitions again.
 */
async function stall(cluster: HalfFailingCluster, role: Role): Promise<void> {
  for (let time = 1; time <= STALLS; time++) {
    if (time === 1 || role !== 'M') await cluster.calm();
    const volume = cluster.volumes[(await rolesIn(cluster))[role] - 1];
    if (volume === undefined) throw new Error('The nodes have no disks of their own.');
    await suffer(cluster, () => volume.stall());
    await volume.resume();
    await cluster.use(time === STALLS || role !== 'M' ? AFTER_MILLISECONDS.node : 0);
  }
  await cluster.finish();
}

async function suffer(cluster: HalfFailingCluster, strike: () => void | Promise<void>): Promise<void> {
  await cluster.use(BEFORE_MILLISECONDS);
  // These calls are under way when the fault begins.
  cluster.round();
  await pause(2);
  await strike();
  await cluster.use(FAULT_MILLISECONDS);
  await cluster.finish();
}

async function rolesIn({ ids, nodes }: HalfFailingCluster): Promise<Roles> {
  const { id } = await nodes.metaLeader();
  return { M: id, A: (id % ids.length) + 1, B: ((id + 1) % ids.length) + 1 };
}
