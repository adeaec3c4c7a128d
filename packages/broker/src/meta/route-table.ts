/** Routes of one topic: group → partition and epoch, in typed arrays. */
import { GroupTable } from '@seriatim/storage';
import type { SleepProgress } from '../contracts/cluster.ts';
import { MetaFormatError } from '../runtime/json.ts';
import { PartitionChooser } from './partition-chooser.ts';

/** Most bytes of a group's name. */
export const GROUP_BYTES_MAX = 256;

const ROWS_AT_ONCE = 32_768;
/** Most new groups that go to one partition together. All replicas must use the same limits. */
const TOGETHER_GROUPS_MAX = 32;
/** They add at most this part to the partition's load. */
const TOGETHER_SHARE_MAX = 0.02;
const OPTIONS = { columns: { partition: 'u16', epoch: 'f64' } } as const;

/**
 * `kept`: the group has a route already. `full`: the topic is at its limit. `refused`: no group can
 * have this name.
 */
export type AssignOutcome = 'assigned' | 'kept' | 'full' | 'refused';

/**
 * Loads of partitions for the choice of new groups' places. They follow from the traffic: 1 % of
 * the mean more than the least loaded partition counts like one group.
 */
export interface TrafficLoads {
  readonly loads: readonly number[];
  /** Groups with a higher route epoch are counted on top. The traffic includes the others. */
  readonly epoch: number;
}

/** One topic's part of the route table, with the loads that follow from it. */
export class RouteTable {
  /** See MetaView.sleepProgress. */
  sleepProgress: SleepProgress | undefined;
  #groupsMax: number;
  /** Groups per partition. */
  readonly #groups: number[];
  #chooser: PartitionChooser;
  /** Groups with a higher route epoch count for the choice of a partition. */
  #countedFrom = 0;
  readonly #table = new GroupTable(OPTIONS);
  readonly #partitionColumn = this.#table.column('partition');
  readonly #epochColumn = this.#table.column('epoch');

  /** `traffic`: as the last call of {@link weigh} had it. */
  constructor(partitions: number, groupsMax: number, traffic?: TrafficLoads) {
    this.#groupsMax = groupsMax;
    this.#groups = new Array<number>(partitions).fill(0);
    this.#chooser = new PartitionChooser(partitions, traffic?.loads);
    this.#countedFrom = traffic?.epoch ?? 0;
  }

  /** Sets how many groups may have a route. Routes above the limit stay. */
  limit(groupsMax: number): void {
    this.#groupsMax = groupsMax;
  }

  /** Lets new groups go to further partitions, up to this number. Routes stay as they are. */
  grow(partitions: number): void {
    while (this.#groups.length < partitions) this.#groups.push(0);
    this.#chooser.grow(partitions);
  }

  /**
   * Lets new groups go where the traffic is low. No route may have a higher epoch yet. Undefined:
   * the number of groups decides again.
   */
  weigh(traffic: TrafficLoads | undefined): void {
    this.#chooser = new PartitionChooser(this.#groups.length, traffic?.loads ?? this.#groups);
    this.#countedFrom = traffic?.epoch ?? 0;
  }

  /** Groups with a route. */
  get count(): number {
    return this.#table.size;
  }
  get memoryBytes(): number {
    return this.#table.memoryBytes;
  }
  /** Groups per partition. */
  get loads(): readonly number[] {
    return this.#groups;
  }
  /** Loads that decide where the next group goes. */
  get loadsForChoice(): readonly number[] {
    return this.#chooser.loads;
  }

  /** Row of the group `bytes[start, end)`, or -1. Does not allocate. */
  find(bytes: Uint8Array, start: number, end: number): number {
    return this.#table.find(bytes, start, end);
  }
  /** Row of a group by its name, or -1. */
  named(group: string): number {
    const name = Buffer.from(group, 'utf8');
    return this.find(name, 0, name.length);
  }
  /** Partition of a row. */
  partition(row: number): number {
    return this.#partitionColumn.get(row);
  }
  /** Epoch of a row: the log index that assigned it. */
  epoch(row: number): number {
    return this.#epochColumn.get(row);
  }

  /** The least loaded partition, if this many new groups hardly change its load. */
  partitionForAll(groups: number): number | undefined {
    const { loads } = this.#chooser;
    const least = Math.min(...loads);
    const areFew = groups <= Math.min(TOGETHER_GROUPS_MAX, least * TOGETHER_SHARE_MAX);
    return areFew ? loads.indexOf(least) : undefined;
  }

  /** The partition that {@link assign} would choose for a new group now. */
  partitionFor(name: Uint8Array): number {
    return this.#chooser.peek(name);
  }

  /** True if {@link assign} would give each of these groups a new route. */
  takesAll(names: readonly Uint8Array[]): boolean {
    return (
      this.count + names.length <= this.#groupsMax &&
      names.every(
        (name) => name.length > 0 && name.length <= GROUP_BYTES_MAX && this.find(name, 0, name.length) < 0,
      )
    );
  }

  /**
   * Gives the group `bytes[start, end)` a route with this epoch, unless it has one. `place`: the
   * partition that it must go to.
   */
  assign(bytes: Uint8Array, start: number, end: number, epoch: number, place?: number): AssignOutcome {
    if (end <= start || end - start > GROUP_BYTES_MAX) return 'refused';
    const before = this.#table.size;
    if (before >= this.#groupsMax) return this.#table.find(bytes, start, end) >= 0 ? 'kept' : 'full';
    const row = this.#table.insert(bytes, start, end);
    if (this.#table.size === before) return 'kept';
    const partition = place ?? this.#chooser.choose(bytes, start, end);
    if (place !== undefined && epoch > this.#countedFrom) this.#chooser.add(place);
    this.#groups[partition] = (this.#groups[partition] ?? 0) + 1;
    this.#partitionColumn.set(row, partition);
    this.#epochColumn.set(row, epoch);
    return 'assigned';
  }

  /** Lets a route lead to another partition, in a new epoch. */
  move(row: number, partition: number, epoch: number): void {
    this.#uncount(row);
    this.#partitionColumn.set(row, partition);
    this.#epochColumn.set(row, epoch);
    this.#count(row);
  }

  /** Removes the route in a row. */
  remove(row: number): void {
    this.#uncount(row);
    this.#table.remove(row);
  }

  #count(row: number): void {
    const partition = this.partition(row);
    this.#groups[partition] = (this.#groups[partition] ?? 0) + 1;
    if (this.epoch(row) > this.#countedFrom) this.#chooser.add(partition);
  }

  #uncount(row: number): void {
    const partition = this.partition(row);
    this.#groups[partition] = (this.#groups[partition] ?? 0) - 1;
    if (this.epoch(row) > this.#countedFrom) this.#chooser.remove(partition);
  }

  /** All routes, lazily. */
  *rows(): Iterable<{ readonly group: string; readonly partition: number; readonly epoch: number }> {
    for (const row of this.#table.numbers()) {
      yield { group: this.#table.key(row), partition: this.partition(row), epoch: this.epoch(row) };
    }
  }

  /** The table as it is now in chunks of at most 64 KiB, which may be taken while it changes. */
  image(): Iterable<Uint8Array> {
    return this.#table.image();
  }

  /** Fills an empty table from its chunks, in steps. Leaves the chunks that follow them unread. */
  *load(chunks: Iterator<Uint8Array>): Generator<void, void> {
    yield* this.#table.load(chunks);
    let counted = 0;
    for (const row of this.#table.numbers()) {
      const partition = this.partition(row);
      if (partition >= this.loads.length) {
        throw new MetaFormatError(`a route leads to partition ${partition} of ${this.loads.length}`);
      }
      this.#count(row);
      if (++counted % ROWS_AT_ONCE === 0) yield;
    }
  }
}
