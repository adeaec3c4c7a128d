/** What goes wrong in a simulation, drawn at random. */
import type { NodeId, ShardId } from '@seriatim/multiraft';
import type { MembershipOperator } from './membership.ts';
import { FAIR_WEATHER, type SimulatedNetwork } from './network.ts';
import { hasPartialTransfer } from './node-storage.ts';
import type { Random } from './random.ts';
import type { Scheduler } from './scheduler.ts';
import type { SimulatedDisk } from './simulated-disk.ts';
import { FAST_DISK } from './simulated-disk.ts';
import type { SimulatedNode } from './simulated-node.ts';

/** What faults act upon. */
export interface FaultTargets {
  readonly scheduler: Scheduler;
  readonly random: Random;
  readonly network: SimulatedNetwork;
  readonly nodes: readonly SimulatedNode[];
  readonly shards: readonly ShardId[];
  readonly members: MembershipOperator;
  /**
   * The one node whose disk loses what was durable: of several at a time no cluster can recover.
   */
  readonly unlucky: SimulatedNode;
}

/** Longest sync of a slow disk. */
const SYNC_MILLISECONDS_MAX = 2_000;
/** Mean time between two looks for an image transfer. */
const HUNT_MILLISECONDS = 300;

type Fault = (targets: FaultTargets) => void;

const FAULTS: Readonly<Record<string, { readonly weight: number; readonly strike: Fault }>> = {
  killNode: { weight: 3, strike: killNode },
  killMajority: { weight: 0.7, strike: killMajority },
  powerLoss: { weight: 2, strike: powerLoss },
  powerLossOfAll: { weight: 1, strike: powerLossOfAll },
  pause: { weight: 2, strike: pause },
  isolate: { weight: 2, strike: isolate },
  split: { weight: 1, strike: split },
  oneWay: { weight: 2, strike: oneWay },
  bridge: { weight: 1, strike: bridge },
  refuseOneWay: { weight: 1.5, strike: refuseOneWay },
  resetConnections: { weight: 1, strike: resetConnections },
  slowNetwork: { weight: 1, strike: slowNetwork },
  hostileNetwork: { weight: 2, strike: hostileNetwork },
  slowDisks: { weight: 2, strike: slowDisks },
  stalledDisk: { weight: 1, strike: stalledDisk },
  failingDisk: { weight: 1, strike: failingDisk },
  wrongClock: { weight: 1, strike: wrongClock },
  transfer: { weight: 3, strike: transfer },
  retention: { weight: 3, strike: retention },
  changeMembers: { weight: 2, strike: changeMembers },
  damageFile: { weight: 2, strike: damageFile },
  restoreOldCopy: { weight: 1, strike: restoreOldCopy },
  // Only where it is asked for: runs that lose a state every few seconds test little else.
  loseState: { weight: 0, strike: loseState },
  moveFromDamagedLeader: { weight: 0, strike: moveFromDamagedLeader },
  longRetention: { weight: 0, strike: (targets) => retention(targets, 200) },
};

/** Strikes again and again until it is stopped. */
export class FaultInjector {
  readonly #targets: FaultTargets;
  readonly #meanMilliseconds: number;
  readonly #weights: readonly (readonly [name: string, weight: number])[];
  readonly struck: Record<string, number> = {};
  #stopped = false;

  /** `weights`: other ones than usual. */
  constructor(targets: FaultTargets, meanMilliseconds: number, weights: Readonly<Record<string, number>>) {
    this.#targets = targets;
    this.#weights = Object.entries(FAULTS).map(([name, { weight }]) => [name, weights[name] ?? weight]);
    this.#meanMilliseconds = meanMilliseconds;
  }

  start(): void {
    const { scheduler, random } = this.#targets;
    scheduler.after(random.exponential(this.#meanMilliseconds), 'world', null, () => {
      if (this.#stopped) return;
      const name = pickWeighted(random, this.#weights);
      this.struck[name] = (this.struck[name] ?? 0) + 1;
      FAULTS[name]?.strike(this.#targets);
      this.start();
    });
  }

  /** From now on, also looks for image transfers and interrupts them. */
  huntTransfers(): void {
    later(this.#targets, this.#targets.random.exponential(HUNT_MILLISECONDS), () => {
      if (this.#stopped) return;
      interruptTransfer(this.#targets);
      this.huntTransfers();
    });
  }

  stop(): void {
    this.#stopped = true;
  }
}

/** Everything works again: network, disks, processes. */
export function heal({ network, nodes }: FaultTargets): void {
  network.weather = FAIR_WEATHER;
  network.heal();
  for (const node of nodes) {
    node.disk.heal();
    node.start();
  }
}

function pickWeighted(random: Random, weights: readonly (readonly [string, number])[]): string {
  let left = random.next() * weights.reduce((sum, [, weight]) => sum + weight, 0);
  for (const [name, weight] of weights) {
    left -= weight;
    if (left < 0) return name;
  }
  return 'killNode';
}

function later({ scheduler }: FaultTargets, milliseconds: number, run: () => void): void {
  scheduler.after(milliseconds, 'world', null, run);
}

function killNode(targets: FaultTargets): void {
  const { random } = targets;
  const node = random.pick(targets.nodes);
  node.crash('none');
  later(targets, random.between(20, 4_000), () => node.start());
}

function killMajority(targets: FaultTargets): void {
  const { random, nodes } = targets;
  for (const node of random.shuffled(nodes).slice(0, Math.floor(nodes.length / 2) + 1)) {
    node.crash('none');
    later(targets, random.between(20, 3_000), () => node.start());
  }
}

function powerLoss(targets: FaultTargets): void {
  const { random } = targets;
  const node = random.pick(targets.nodes);
  node.crash(random.chance(0.5) ? 'all' : 'torn');
  later(targets, random.between(100, 4_000), () => node.start());
}

function powerLossOfAll(targets: FaultTargets): void {
  const { random } = targets;
  for (const node of targets.nodes) {
    node.crash(random.chance(0.5) ? 'all' : 'torn');
    later(targets, random.between(100, 2_000), () => node.start());
  }
}

function pause(targets: FaultTargets): void {
  const { random } = targets;
  random.pick(targets.nodes).pause(random.between(50, 4_000));
}

function isolate(targets: FaultTargets): void {
  const { random, nodes } = targets;
  const alone = random.pick(nodes);
  cutBetween(targets, [alone.id], others(nodes, alone));
  healLater(targets);
}

function split(targets: FaultTargets): void {
  const { random, nodes } = targets;
  const order = random.shuffled(nodes.map(({ id }) => id));
  const half = Math.floor(order.length / 2);
  cutBetween(targets, order.slice(0, half), order.slice(half));
  healLater(targets);
}

function oneWay(targets: FaultTargets): void {
  const { random, nodes, network } = targets;
  const node = random.pick(nodes);
  const inwards = random.chance(0.5);
  for (const other of others(nodes, node)) {
    if (random.chance(0.3)) continue;
    if (inwards) network.cut(other, node.id);
    else network.cut(node.id, other);
  }
  healLater(targets);
}

/** Two halves that share one node. */
function bridge(targets: FaultTargets): void {
  const { random, nodes } = targets;
  const [, ...rest] = random.shuffled(nodes.map(({ id }) => id));
  const half = Math.ceil(rest.length / 2);
  cutBetween(targets, rest.slice(0, half), rest.slice(half));
  healLater(targets);
}

/** A node can't open connections to some others, which reach it all the same. */
function refuseOneWay(targets: FaultTargets): void {
  const { random, nodes, network } = targets;
  const node = random.pick(nodes);
  for (const other of others(nodes, node)) {
    if (random.chance(0.6)) network.refuse(node.id, other);
  }
  healLater(targets);
}

function resetConnections({ random, nodes, network }: FaultTargets): void {
  const [a, b] = random.shuffled(nodes.map(({ id }) => id));
  if (a !== undefined && b !== undefined) network.reset(a, b);
}

function slowNetwork(targets: FaultTargets): void {
  const { random, network } = targets;
  network.weather = { ...FAIR_WEATHER, delayMin: 5, delayMax: random.between(20, 150) };
  calmLater(targets);
}

function hostileNetwork(targets: FaultTargets): void {
  const { random, network } = targets;
  network.weather = {
    delayMin: 0.1,
    delayMax: random.between(1, 30),
    lose: random.between(0, 0.1),
    duplicate: random.between(0, 0.2),
    reorder: random.between(0, 0.2),
  };
  calmLater(targets);
}

/** One disk, or all of them on a bad day, with syncs of up to 2 s; each at its own speed. */
function slowDisks(targets: FaultTargets): void {
  const { random, nodes } = targets;
  const slow = random.chance(0.5) ? [random.pick(nodes)] : nodes.filter(() => random.chance(0.7));
  for (const { disk } of slow) {
    const syncMax = random.chance(0.5) ? random.between(10, 200) : random.between(200, SYNC_MILLISECONDS_MAX);
    disk.speed = { readMax: 5, writeMax: 5, syncMin: random.between(0, syncMax), syncMax };
    later(targets, random.between(500, 10_000), () => {
      disk.speed = FAST_DISK;
    });
  }
}

function stalledDisk({ random, nodes }: FaultTargets): void {
  random.pick(nodes).disk.stall(random.between(300, 6_000));
}

/** The node is to stop by itself; it starts again with a disk that works. */
function failingDisk(targets: FaultTargets): void {
  const { random } = targets;
  const node = random.pick(targets.nodes);
  node.disk.failNext(random.pick(['write', 'sync', 'sync', 'read', 'name']), 1 + random.below(5));
  later(targets, random.between(500, 4_000), () => {
    node.disk.heal();
    if (random.chance(0.5)) node.crash('none');
    node.start();
  });
}

/** A node's wall time jumps, by seconds or by up to a month, and stays wrong after a restart. */
function wrongClock({ random, nodes }: FaultTargets): void {
  const most = random.pick([10_000, 3_600_000, 30 * 24 * 3_600_000]);
  random.pick(nodes).setWallOffset(random.between(-most, most));
}

function transfer({ random, nodes, shards }: FaultTargets): void {
  const shard = random.pick(shards);
  for (const node of nodes) {
    const leads = node.process?.paused === false && node.machine(shard)?.leads === true;
    const replica = leads ? node.host?.get(shard) : undefined;
    const voters = replica?.status().configuration.voters ?? [];
    if (voters.length > 0) replica?.transfer(random.pick(voters));
  }
}

/** All replicas drop old entries, so that whoever is behind needs an image. */
function retention({ random, nodes, shards }: FaultTargets, keptMax = 40): void {
  const shard = random.pick(shards);
  const kept = random.below(keptMax);
  for (const node of nodes) node.retain(shard, kept);
}

/** Breaks the link of a node that receives records, or crashes it or its leader. */
function interruptTransfer(targets: FaultTargets): void {
  const { random, nodes, shards, network } = targets;
  for (const shard of shards) {
    const receiver = nodes.find(({ host, disk }) => host !== null && hasPartialTransfer(disk, shard));
    const leader = nodes.find((node) => node.machine(shard)?.leads === true);
    if (receiver === undefined || leader === undefined || random.chance(0.5)) continue;
    const node = random.pick([receiver, receiver, leader]);
    if (random.chance(0.3)) network.reset(leader.id, receiver.id);
    else node.crash(random.pick(['none', 'all', 'torn'] as const));
    later(targets, random.between(20, 500), () => node.start());
  }
}

function changeMembers({ random, shards, members }: FaultTargets): void {
  members.begin(random.pick(shards));
}

/** Damages the closed segments of a leader, from which a new member then gets its records. */
function moveFromDamagedLeader({ members, shards, unlucky }: FaultTargets): void {
  const { disk } = unlucky;
  for (const shard of shards.filter((one) => unlucky.machine(one)?.leads === true)) {
    for (const path of closedFiles(segmentPaths(disk, shard))) disk.damage(path);
    members.begin(shard);
  }
}

const segmentPaths = (disk: SimulatedDisk, shard: ShardId): string[] =>
  disk
    .paths('data/segments/')
    .filter((path) => path.endsWith('.segment') && new RegExp(`/segments/${shard}[./]`).test(path));

/** Damages a closed segment, image or journal file, whether the node runs or not. */
function damageFile({ random, unlucky: { disk } }: FaultTargets): void {
  const kind = random.pick(['segments', 'segments', 'segments', 'segments', 'images', 'journal']);
  const files = closedFiles(disk.paths(`data/${kind}/`));
  if (files.length === 0) return;
  const path = random.pick(files);
  if (!mayEndJournal(disk, path)) disk.damage(path);
}

/**
 * The journal creates its next file ahead, and shortens a file when it leaves it. So the file
 * before the newest one can still have the last frame. Damage there looks like a torn write
 * (decision 002).
 */
function mayEndJournal(disk: SimulatedDisk, path: string): boolean {
  // Spare files, and journals that the node has set aside, have similar names.
  const journal = disk.paths('data/journal/').filter((one) => one.endsWith('.journal'));
  const [before, newest = path] = journal.slice(-2);
  return path === before && disk.find(path).size >= disk.find(newest).size;
}

/**
 * Removes a shard's images and the beginning of its segments while the node is down: only the end
 * of its log is left.
 */
function loseState(targets: FaultTargets): void {
  const { random, shards, unlucky } = targets;
  const { disk } = unlucky;
  const shard = random.pick(shards);
  const images = disk.paths(`data/images/${shard}.`);
  const [oldest] = segmentPaths(disk, shard);
  if (images.length === 0 || oldest === undefined) return;
  unlucky.crash('none');
  disk.isSpoiled = true;
  for (const path of [...images, oldest]) disk.unlink(path);
  later(targets, random.between(20, 3_000), () => unlucky.start());
}

/** All but the newest file of each directory and kind; names rise. */
function closedFiles(paths: readonly string[]): string[] {
  const newest = new Map<string, string>();
  const kindOf = (path: string): string => path.replace(/[^/]*(?=\.)/, '');
  for (const path of paths) newest.set(kindOf(path), path);
  return paths.filter((path) => newest.get(kindOf(path)) !== path);
}

/**
 * Takes a copy of a node's directory while it is down, and puts it back when the node is down
 * again: everything that was durable in between is forgotten.
 */
function restoreOldCopy(targets: FaultTargets): void {
  const { random, nodes, unlucky } = targets;
  const { disk, oldCopy, nodeStore, hasJoined } = unlucky;
  if (nodeStore === null || !hasJoined) return;
  const { bootNumber } = nodeStore.identity.current;
  const others = nodes.filter((node) => node !== unlucky);
  const seen = Math.max(0, ...others.map((node) => node.nodeStore?.identity.seenBoot(unlucky.id) ?? 0));
  unlucky.crash('none');
  if (oldCopy === null) {
    unlucky.oldCopy = { copy: disk.copy(), bootNumber };
  } else if (seen > oldCopy.bootNumber) {
    disk.restore(oldCopy.copy);
    unlucky.oldCopy = null;
  }
  later(targets, random.between(100, 3_000), () => unlucky.start());
}

function cutBetween({ network }: FaultTargets, left: readonly NodeId[], right: readonly NodeId[]): void {
  for (const a of left) {
    for (const b of right) {
      network.cut(a, b);
      network.cut(b, a);
    }
  }
}

function healLater(targets: FaultTargets): void {
  later(targets, targets.random.between(200, 5_000), () => targets.network.heal());
}

function calmLater(targets: FaultTargets): void {
  later(targets, targets.random.between(500, 5_000), () => {
    targets.network.weather = FAIR_WEATHER;
  });
}

function others(nodes: readonly SimulatedNode[], node: SimulatedNode): NodeId[] {
  return nodes.filter((other) => other !== node).map(({ id }) => id);
}
