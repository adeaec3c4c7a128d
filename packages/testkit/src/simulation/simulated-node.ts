/** A simulated node: production code on a simulated process, disk and network. */
import {
  callPeer,
  defaultPeerCallLimits,
  type FormationAnswer,
  FramedPeerCalls,
  RECORDS,
  serveRecords,
} from '@seriatim/broker/internal';
import { crc32 } from '@seriatim/bytes';
import {
  type HostConfig,
  type LogStore,
  MultiRaft,
  type NodeId,
  type PeerTransport,
  type RecoveredShard,
  type ShardId,
} from '@seriatim/multiraft';
import type { Index, RaftStatus } from '@seriatim/raft';
import { type NodeStore, type OpenedNodeStore, StorageError } from '@seriatim/storage';
import type { Directory, Placement } from './directory.ts';
import { answerFrom, joinCluster, type Memory } from './joining.ts';
import type { SimulatedNetwork } from './network.ts';
import { firstReadable } from './node-storage.ts';
import { ObservedStore } from './observed-store.ts';
import type { Random } from './random.ts';
import type { Scheduler } from './scheduler.ts';
import type { ShardObserver } from './shard-observer.ts';
import type { DiskCopy, SimulatedDisk } from './simulated-disk.ts';
import type { Loss } from './simulated-file.ts';
import { SimulatedProcess } from './simulated-process.ts';
import type { NodeStorage } from './storage-kind.ts';
import { ToyStateMachine } from './toy-state-machine.ts';
import { Violation } from './violation.ts';

/** Whatever watches over processes starts one again that ended by itself. */
const RESTART_MILLISECONDS = 1_000;
/** How far clocks of nodes differ in speed. */
const CLOCK_DRIFT = 0.02;
/** Another replica is given so long to answer a question for records. */
const RECORDS_MILLISECONDS = 700;

/** What a node is made of. */
export interface SimulatedNodeOptions {
  readonly id: NodeId;
  readonly scheduler: Scheduler;
  readonly network: SimulatedNetwork;
  readonly directory: Directory;
  readonly disk: SimulatedDisk;
  readonly storage: NodeStorage;
  readonly random: Random;
  readonly config: HostConfig;
  /** True: the node has stored its cluster's feature level, so its journal reuses files. */
  readonly reusesFiles: boolean;
  readonly observer: (shard: ShardId) => ShardObserver;
  readonly nodes: readonly SimulatedNode[];
  /** The node lost its memory and got new replicas in these shards. */
  readonly onReplaced: (shards: readonly ShardId[]) => void;
  /** A fault of the simulation's own code or a shard's: ends the run. */
  readonly onBug: (error: Error) => void;
}

/** How often something happened to a node. */
export interface NodeEffects {
  /** Its disk had forgotten what was durable, so it had to be given new replicas. */
  memoryLosses: number;
  /** Replicas that kept log and vote, and got their lost state from another one. */
  lostStates: number;
  /** Damaged or missing segments that were repaired from other replicas. */
  repairedSegments: number;
  /** Journal files that a process had reused when it crashed. */
  reusedFiles: number;
  /** Writes that took more than a second. */
  slowWrites: number;
  /** Starts with a wall time that was wrong by more than a minute. */
  wrongStarts: number;
}

interface Running {
  readonly process: SimulatedProcess;
  host: MultiRaft | null;
  /** Null until the disk is open. */
  memory: Memory | null;
  store: ObservedStore | null;
  readonly machines: Map<ShardId, ToyStateMachine>;
  readonly openedAt: Map<ShardId, number>;
  readonly statuses: Map<ShardId, RaftStatus>;
  hasOpened: boolean;
}

/** Starts, kills and pauses its process; opens the replicas that the directory places here. */
export class SimulatedNode {
  readonly id: NodeId;
  readonly disk: SimulatedDisk;
  readonly #options: SimulatedNodeOptions;
  #running: Running | null = null;
  /** How wrong its wall time is, milliseconds; outlives its processes. */
  #wallOffset = 0;
  #following: Promise<void> = Promise.resolve();
  /** Its directory as of an earlier stop, and how often it had been started by then. */
  oldCopy: { readonly copy: DiskCopy; readonly bootNumber: number } | null = null;
  hasJoined = false;
  /** What it decided last when it wanted to take part. */
  joining = '';
  readonly effects: NodeEffects = {
    memoryLosses: 0,
    lostStates: 0,
    repairedSegments: 0,
    reusedFiles: 0,
    slowWrites: 0,
    wrongStarts: 0,
  };

  constructor(options: SimulatedNodeOptions) {
    this.id = options.id;
    this.disk = options.disk;
    this.#options = options;
    options.network.introduce(options.id);
  }

  /** The host, once the store is open. */
  get host(): MultiRaft | null {
    return this.#running?.host ?? null;
  }
  /** The log store, once the host runs on it. */
  get store(): LogStore | null {
    return this.host === null ? null : (this.#running?.store ?? null);
  }
  get process(): SimulatedProcess | null {
    return this.#running?.process ?? null;
  }

  machine(shard: ShardId): ToyStateMachine | undefined {
    return this.#running?.machines.get(shard);
  }

  start(): void {
    if (this.#running !== null) return;
    const { scheduler, id, random } = this.#options;
    const rate = 1 + random.between(-CLOCK_DRIFT, CLOCK_DRIFT);
    const process = new SimulatedProcess(scheduler, id, rate, this.#wallOffset);
    if (Math.abs(this.#wallOffset) > 60_000) this.effects.wrongStarts += 1;
    const running: Running = {
      process,
      host: null,
      memory: null,
      store: null,
      machines: new Map(),
      openedAt: new Map(),
      statuses: new Map(),
      hasOpened: false,
    };
    this.#running = running;
    this.#following = Promise.resolve();
    this.#open(running).catch((error: unknown) => {
      if (!process.dead) this.#ended(running, error instanceof Error ? error : new Error(String(error)));
    });
  }

  /** What it says to a node that starts; null: nothing. */
  formationAnswer(to: NodeId): FormationAnswer | null {
    const memory = this.#running?.memory ?? null;
    return memory === null || this.process?.paused === true ? null : answerFrom(memory, to);
  }

  /** Its store, once it is open; null also for a store without files. */
  get nodeStore(): NodeStore | null {
    return this.#running?.memory?.opened.store ?? null;
  }

  /** The process ends at once; with `all` or `torn` the machine loses its power too. */
  crash(loss: Loss): void {
    const running = this.#running;
    if (running === null) return;
    this.effects.reusedFiles += this.nodeStore?.statistics().journal.reusedFiles ?? 0;
    this.#running = null;
    this.effects.slowWrites += running.store?.slowWrites ?? 0;
    running.process.kill();
    this.#options.network.detach(this.id);
    this.#options.disk.crash(loss);
  }

  /** Retention on this node: all but the newest `kept` entries of a shard may go. */
  retain(shard: ShardId, kept: number): void {
    const applied = this.machine(shard)?.appliedIndex ?? 0;
    if (this.host === null || applied <= kept) return;
    const first = (applied - kept) as Index;
    this.#options.observer(shard).mayRemoveBefore(first);
    this.nodeStore?.segments.removeBefore(shard, first);
  }

  /** First entry of a shard that readers would get from here; null: none. */
  firstReadable(shard: ShardId): Index | null {
    return this.nodeStore === null ? null : firstReadable(this.nodeStore, shard);
  }

  /** From now on its wall time is wrong by so much, also after a restart. */
  setWallOffset(milliseconds: number): void {
    this.#running?.process.jump(milliseconds - this.#wallOffset);
    this.#wallOffset = milliseconds;
  }

  /** Since when its replica runs and syncs within a second; null: it does not now. */
  ableSince(shard: ShardId): number | null {
    const openedAt = this.#running?.openedAt.get(shard);
    const fastSince = this.#running?.store?.fastSince ?? null;
    if (openedAt === undefined || fastSince === null || this.process?.paused !== false) return null;
    return Math.max(openedAt, fastSince, this.process.resumedAt);
  }

  pause(milliseconds: number): void {
    this.#running?.process.pause(milliseconds);
  }

  /** Opens and closes replicas so that they are those of the directory. */
  follow(): Promise<void> {
    this.#following = this.#following.then(() => this.#follow());
    return this.#following;
  }

  async #follow(): Promise<void> {
    const running = this.#running;
    if (!running?.hasOpened || running.host === null || running.store === null) return;
    const placed = this.#options.directory.ofNode(this.id);
    for (const shard of [...running.host.shards()]) {
      if (placed.some(({ replica }) => replica === shard.replica)) continue;
      await running.host.close(shard.id);
      await running.store.remove(shard.id);
    }
    for (const placement of placed) {
      if (running.host.get(placement.shard) === undefined) await this.#openShard(running, placement, null);
    }
  }

  /** Compares each replica's status with the one before. */
  checkStatus(): void {
    const running = this.#running;
    if (running === null || running.host === null) return;
    for (const shard of running.host.shards()) {
      const status = shard.status();
      const before = running.statuses.get(shard.id);
      running.statuses.set(shard.id, status);
      const { first, applied, commit, last, term, replica } = status;
      const told = `replica ${replica}: first ${first} applied ${applied} commit ${commit} last ${last}`;
      if (first - 1 > applied || applied > commit || commit > last) throw new Violation('index order', told);
      if (before === undefined || before.replica !== replica) continue;
      if (before.term > term || before.commit > commit || before.applied > applied || before.first > first) {
        throw new Violation(
          'never goes back',
          `${told}, before ${before.applied} ${before.commit}, term ${before.term}`,
        );
      }
    }
  }

  /** Storage gave up. That is right when its disk was made to fail. */
  #ended(running: Running, error: Error): void {
    if (this.#running !== running) return;
    if (this.disk.takeFailed()) this.crash('none');
    else if (this.disk.isSpoiled && error instanceof StorageError) {
      // Damaged while it started: the next start finds that out.
      this.crash('none');
      this.#options.scheduler.after(RESTART_MILLISECONDS, 'world', null, () => this.start());
    } else this.#options.onBug(error);
  }

  async #open(running: Running): Promise<void> {
    const { storage, config, observer, directory } = this.#options;
    const { process } = running;
    const opened = await storage.open(process, (error) => this.#ended(running, error));
    const memory = opened.nodeStore === null ? null : await this.#takePart(running, opened.nodeStore);
    if (this.#options.reusesFiles) await memory?.opened.store.identity.update({ featureLevel: 10 });
    const recovered = memory?.recovered ?? opened.recovered;
    const inner = memory?.opened.store ?? opened.store;
    const store = new ObservedStore(inner, observer, () => this.#options.scheduler.now);
    running.store = store;
    const transport = this.#attach(running, memory?.opened.store ?? null);
    const random = this.#options.random.fork(`host/${this.#options.scheduler.events}`);
    running.host = new MultiRaft({
      node: this.id,
      clock: process.clock,
      transport,
      store,
      random: () => random.next(),
      config,
      onShardFault: (shard, error) =>
        this.#ended(running, new Error(`node ${this.id} shard ${shard}: ${error.stack}`)),
    });
    const placed = directory.ofNode(this.id);
    for (const found of recovered) {
      if (!placed.some(({ replica }) => replica === found.replica)) await store.remove(found.shard);
    }
    for (const placement of placed) {
      const found = recovered.find(({ replica }) => replica === placement.replica) ?? null;
      await this.#openShard(running, placement, found);
    }
    running.hasOpened = true;
    await this.follow();
  }

  /** Gives the memory that it may go on with: none after a loss, and new replicas then. */
  async #takePart(running: Running, opened: OpenedNodeStore): Promise<Memory> {
    const { scheduler, network, nodes, directory, onReplaced } = this.#options;
    const { process } = running;
    const { recovered } = opened;
    running.memory = { opened, recovered };
    const { memory, isLost } = await joinCluster({
      node: this.id,
      nodes: nodes.map(({ id }) => id),
      process,
      scheduler,
      network,
      opened,
      recovered,
      answerOf: (peer) => nodes.find(({ id }) => id === peer)?.formationAnswer(this.id) ?? null,
      hearsAll: this.disk.isOldCopy,
      onDecision: (decision) => {
        this.joining = JSON.stringify(decision);
      },
    });
    this.disk.isOldCopy = false;
    this.hasJoined = true;
    running.memory = memory;
    if (!isLost) return memory;
    if (!this.disk.isSpoiled)
      throw new Error(`node ${this.id} took a sound disk for one that lost its memory`);
    const shards = directory.replaceReplicas(this.id);
    this.effects.memoryLosses += Math.min(1, shards.length);
    onReplaced(shards);
    return memory;
  }

  /** Opens the network to it, and the other replicas to its disk. */
  #attach(running: Running, store: NodeStore | null): PeerTransport {
    const { id, network, directory } = this.#options;
    const { process } = running;
    if (store === null) return network.attach(this.id, process);
    const { identity } = store;
    const transport = network.attach(this.id, process, {
      bootNumber: identity.current.bootNumber,
      admit: async (from, bootNumber) => {
        try {
          return (await identity.notePeer(from, bootNumber)) !== 'older';
        } catch (error) {
          this.#ended(running, error instanceof Error ? error : new Error(String(error)));
          return false;
        }
      },
    });
    const calls = new FramedPeerCalls(transport, process.clock, defaultPeerCallLimits, {
      firstId: crc32(`process ${process.id}`),
      bootOf: (peer) => identity.seenBoot(peer),
    });
    serveRecords(calls, store);
    async function* ask(shard: ShardId, question: Uint8Array): AsyncIterable<Uint8Array | null> {
      for (const { node } of directory.ofShard(shard)) {
        if (node === id) continue;
        const deadline = process.clock.now() + RECORDS_MILLISECONDS;
        yield await callPeer(calls, node, RECORDS, question, deadline).catch(() => null);
      }
    }
    store.connectReplicas({ ask }, (event) => {
      if (event.endsWith('repaired')) this.effects.repairedSegments += 1;
    });
    return transport;
  }

  async #openShard(running: Running, placement: Placement, recovered: RecoveredShard | null): Promise<void> {
    if (running.host === null || running.host.get(placement.shard) !== undefined) return;
    const { observer, directory, scheduler } = this.#options;
    const { shard, replica } = placement;
    const watched = observer(shard);
    watched.opened(replica, recovered, this.disk.isSpoiled);
    if (recovered !== null && recovered.lostTo !== null) this.effects.lostStates += 1;
    const stateMachine = new ToyStateMachine(
      (entry, checksum, hash) => {
        scheduler.note(hash);
        watched.applied(replica, entry, checksum, hash);
      },
      ({ leads, term }) => {
        if (leads) watched.leads(replica, term);
      },
    );
    running.machines.set(shard, stateMachine);
    await running.host.open({
      shard,
      replica,
      stateMachine,
      initial: directory.initial(placement),
      // Both kinds of shard, side by side.
      followersRead: shard % 2 === 0,
      locate: (other) => directory.node(other),
      recovered,
    });
    // A partition's state says what must be there. Here only damage may have taken some of it.
    const end = stateMachine.appliedIndex + 1;
    if (this.disk.isSpoiled) this.nodeStore?.segments.expect(shard, watched.keptFrom as Index, end);
    running.openedAt.set(shard, scheduler.now);
  }
}
