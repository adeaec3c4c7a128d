/** Clients of the simulation: writes whose fates are checked, and linearizable reads. */
import type { ShardId } from '@seriatim/multiraft';
import type { Index } from '@seriatim/raft';
import type { Random } from './random.ts';
import type { Scheduler } from './scheduler.ts';
import type { ShardObserver } from './shard-observer.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { encodeWrite } from './toy-state-machine.ts';
import { Violation } from './violation.ts';

const READ_BACK_BYTES = 1_000;
/** Mean times between two writes, reads and reads of old entries of a shard. */
const WRITE_MILLISECONDS = 90;
const READ_MILLISECONDS = 200;
const READ_BACK_MILLISECONDS = 400;
/** Most bytes of an ordinary write; one in fifty is ten times as large. */
const WRITE_BYTES_MAX = 400;
/** Mean time from the end of a shard's quiet phase to the next one. */
const BUSY_MILLISECONDS = 3_000;
/** Longest quiet phase, in which no client comes to a shard. */
const QUIET_MILLISECONDS_MAX = 4_000;

/** Every shard has one writing and one reading client, which try whatever node they like. */
export class Workload {
  readonly #scheduler: Scheduler;
  readonly #random: Random;
  readonly #nodes: readonly SimulatedNode[];
  readonly #observer: (shard: ShardId) => ShardObserver;
  readonly #fail: (error: Error) => void;
  readonly #quiet = new Set<ShardId>();
  #nextWrite = 1;
  #stopped = false;
  reads = 0;
  /** Old entries that were read back from a store and were right. */
  readBack = 0;

  constructor(
    scheduler: Scheduler,
    random: Random,
    nodes: readonly SimulatedNode[],
    observer: (shard: ShardId) => ShardObserver,
    fail: (error: Error) => void,
  ) {
    this.#scheduler = scheduler;
    this.#random = random;
    this.#nodes = nodes;
    this.#observer = observer;
    this.#fail = fail;
  }

  start(shards: readonly ShardId[]): void {
    for (const shard of shards) {
      this.#repeat(WRITE_MILLISECONDS, () => this.#quiet.has(shard) || this.#writeSome(shard));
      this.#repeat(READ_MILLISECONDS, () => this.#quiet.has(shard) || this.#read(shard));
      this.#repeat(READ_BACK_MILLISECONDS, () => this.#readBack(shard));
      this.#alternate(shard);
    }
  }

  stop(): void {
    this.#stopped = true;
  }

  /** One write to whoever leads; `applied` is called when it was acknowledged. */
  write(shard: ShardId, applied: () => void = () => undefined): void {
    const id = this.#nextWrite++;
    const node = this.#someNode(shard);
    const target = node?.host?.get(shard);
    if (target === undefined) return;
    const large = this.#random.chance(0.02) ? 10 : 1;
    const data = encodeWrite(id, this.#random.below(WRITE_BYTES_MAX * large));
    const observer = this.#observer(shard);
    let settled = false;
    const result = target.propose(data, (fate) => {
      if (settled) this.#fail(new Violation('settled once', `write ${id} of shard ${shard}`));
      settled = true;
      if (fate.type === 'applied') {
        observer.acknowledgedWrite(id, fate.index);
        applied();
      } else if (fate.type === 'overwritten') observer.overwrittenWrite(id);
    });
    if (result.type === 'refused') observer.overwrittenWrite(id);
  }

  #writeSome(shard: ShardId): void {
    const burst = this.#random.chance(0.1) ? 1 + this.#random.below(10) : 1;
    for (let n = 0; n < burst; n += 1) this.write(shard);
  }

  /** A read that began after a write was acknowledged has to see it. */
  #read(shard: ShardId): void {
    const node = this.#someNode(shard);
    const target = node?.host?.get(shard);
    const process = node?.process;
    if (node === null || target === undefined || process === null || process === undefined) return;
    const atLeast = this.#observer(shard).acknowledgedIndex;
    const now = node.machine(shard)?.appliedIndex ?? 0;
    if (now < atLeast && target.leadsForSure()) {
      const found = `shard ${shard}: node ${node.id} is at ${now}, acknowledged ${atLeast}`;
      this.#fail(new Violation('who leads for sure has all acknowledged writes', found));
    }
    target.read((confirmed) => {
      if (!confirmed) return;
      this.reads += 1;
      const applied = node.machine(shard)?.appliedIndex ?? 0;
      if (node.process === process && applied < atLeast) {
        const found = `shard ${shard}: read at ${applied}, acknowledged ${atLeast}`;
        this.#fail(new Violation('reads see acknowledged writes', found));
      }
    });
  }

  /** Whatever a store gives of committed entries is what was committed, damaged files or not. */
  #readBack(shard: ShardId): void {
    const node = this.#random.pick(this.#nodes);
    const store = node.store;
    const applied = node.machine(shard)?.appliedIndex ?? 0;
    const { keptFrom } = this.#observer(shard);
    if (store === null || node.process?.paused !== false || applied < keptFrom) return;
    const from = (keptFrom + this.#random.below(applied - keptFrom + 1)) as Index;
    store.read(shard, from, READ_BACK_BYTES).then(
      (found) => {
        if (found.type !== 'entries') return;
        this.#observer(shard).readBack(node.id, from, found.entries);
        this.readBack += found.entries.length;
      },
      // Its process ended, or the replica left this node.
      () => undefined,
    );
  }

  /** Mostly one that takes itself for the leader (there may be several), sometimes any. */
  #someNode(shard: ShardId): SimulatedNode | null {
    const able = this.#nodes.filter((node) => node.host !== null && node.process?.paused === false);
    if (able.length === 0) return null;
    if (this.#random.chance(0.05)) return this.#random.pick(able);
    const leaders = able.filter((node) => node.machine(shard)?.leads === true);
    return leaders.length === 0 ? null : this.#random.pick(leaders);
  }

  /** Quiet phases between busy ones, so that shards become quiescent and wake again. */
  #alternate(shard: ShardId): void {
    this.#scheduler.after(this.#random.exponential(BUSY_MILLISECONDS), 'world', null, () => {
      this.#quiet.add(shard);
      const milliseconds = this.#random.between(0, QUIET_MILLISECONDS_MAX);
      this.#scheduler.after(milliseconds, 'world', null, () => {
        this.#quiet.delete(shard);
        this.#alternate(shard);
      });
    });
  }

  #repeat(mean: number, run: () => unknown): void {
    const next = (): void => {
      if (this.#stopped) return;
      run();
      this.#scheduler.after(this.#random.exponential(mean), 'world', null, next);
    };
    this.#scheduler.after(this.#random.exponential(mean), 'world', null, next);
  }
}
