import type { NodeId, ShardId } from '@seriatim/multiraft';
import { RefusalError } from '@seriatim/protocol';
import { size } from '@seriatim/protocol/words';
import type { TopicId } from '../../contracts/cluster.ts';
import {
  type Adder,
  explainMemory,
  type MemoryAdmission,
  type MemoryReport,
  MORE_MEMORY,
  type Pressure,
  reaches,
  type TableUse,
  type TopicMemory,
} from '../../contracts/memory.ts';
import type { MetaState } from '../../meta/state.ts';
import type { MemoryGauge } from './memory-gauge.ts';

/** A request is in memory about this many times: as it came, as an entry, and for disk and peers. */
const REQUEST_COPIES = 4;
/** Requests up to this size have {@link SMALL_REQUESTS_BYTES} more, so that a flood spares them. */
const SMALL_REQUEST_BYTES_MAX = 64 * 1024;
const SMALL_REQUESTS_BYTES = 12 * 1024 * 1024;

/** The nodes that are near their budgets, this one included, and what they can't take. */
export class Shortages implements MemoryAdmission {
  readonly #state: Pick<MetaState, 'shardOwner' | 'topicById'>;
  readonly #gauge: Pick<MemoryGauge, 'bytesMax' | 'reserveBytes' | 'usedBytes'>;
  /** Has no calm node. */
  readonly #reports = new Map<NodeId, MemoryReport & { readonly heardAt: number }>();

  constructor(
    state: Pick<MetaState, 'shardOwner' | 'topicById'>,
    gauge: Pick<MemoryGauge, 'bytesMax' | 'reserveBytes' | 'usedBytes'>,
  ) {
    this.#state = state;
    this.#gauge = gauge;
  }

  hear(node: NodeId, report: MemoryReport, now: number): void {
    if (report.pressure === 'calm') this.#reports.delete(node);
    else this.#reports.set(node, { ...report, heardAt: now });
  }

  /** A node that is down holds nobody up. */
  forgetBefore(time: number): void {
    for (const [node, { heardAt }] of this.#reports) if (heardAt < time) this.#reports.delete(node);
  }

  of(topic: TopicId, shard?: ShardId): TopicMemory {
    return {
      isTight: () => this.#reports.size > 0 && this.#isTight(shard),
      isHeavy: (pressure, use) => this.#reports.size > 0 && this.#isHeavy(topic, shard, pressure, use),
      complaint: (use, adder) => (this.#reports.size > 0 ? this.#complaint(topic, shard, use, adder) : null),
    };
  }

  complaintOf(nodes: readonly NodeId[], what: string): string | null {
    for (const node of nodes) {
      const report = this.#reports.get(node);
      if (report === undefined || !reaches(report.pressure, 'short')) continue;
      const { cause, remedy } = explainMemory(report, () => undefined);
      return `node ${node} ${cause}, and takes no further ${what}; ${remedy}`;
    }
    return null;
  }

  requireSpace(heldBytes: number, bytes: number): void {
    const { bytesMax, reserveBytes, usedBytes } = this.#gauge;
    const space = Math.max(0, bytesMax - usedBytes - reserveBytes / 2) / REQUEST_COPIES;
    const extra = bytes <= SMALL_REQUEST_BYTES_MAX ? SMALL_REQUESTS_BYTES : 0;
    if (heldBytes <= SMALL_REQUEST_BYTES_MAX || heldBytes + bytes <= space + extra) return;
    const message = `this node handles ${size(heldBytes)} of requests, and its ${size(bytesMax)} of memory allow no more; send less at once, or ${MORE_MEMORY}`;
    throw new RefusalError('OVERLOADED', message);
  }

  #isTight(shard: ShardId | undefined): boolean {
    return [...this.#reports.keys()].some((node) => this.#keeps(node, shard, undefined));
  }

  #isHeavy(topic: TopicId, shard: ShardId | undefined, least: Pressure, use: TableUse | undefined): boolean {
    for (const [node, { heavy, pressure }] of this.#reports) {
      if (!reaches(pressure, least) || !this.#keeps(node, shard, use)) continue;
      if (heavy.some((one) => one.topic === topic && one.use === (use ?? one.use))) return true;
    }
    return false;
  }

  #complaint(topic: TopicId, shard: ShardId | undefined, use: TableUse, adder: Adder): string | null {
    for (const [node, report] of this.#reports) {
      if (!reaches(report.pressure, 'short') || !this.#keeps(node, shard, use)) continue;
      const own = report.heavy.find((one) => one.topic === topic && one.use === use);
      const isCritical = report.pressure === 'critical';
      const isHeavy = own !== undefined;
      const isRefused = adder === 'step' ? isHeavy && isCritical : isHeavy || isCritical;
      if (!isRefused) continue;
      // The caller may have no right to know other topics.
      const nameOf = (id: TopicId): string | undefined =>
        id === topic ? this.#state.topicById(id)?.name : undefined;
      const { cause, remedy } = explainMemory(report, nameOf, own);
      return `node ${node} ${cause}, and takes no further ${use}; ${remedy}`;
    }
    return null;
  }

  #keeps(node: NodeId, shard: ShardId | undefined, use: TableUse | undefined): boolean {
    if (shard === undefined || use === 'groups') return true;
    return this.#state.shardOwner(shard)?.partition.replicas.some((one) => one.node === node) === true;
  }
}
