import type { Clock, NodeId } from '@seriatim/multiraft';
import type { PeerCalls } from '../../contracts/cluster.ts';
import {
  explainMemory,
  type MemoryReport,
  PRESSURES,
  type Pressure,
  reaches,
  TABLE_USES,
  type TopicUse,
} from '../../contracts/memory.ts';
import type { MetaState } from '../../meta/state.ts';
import { CALL_KINDS, callPeer, type PeerCall, servePeer } from '../../peer/call.ts';
import { binary, empty, list, oneOf, record, varint } from '../../peer/codec.ts';
import type { Logger } from '../../runtime/log.ts';
import { RepeatLog } from '../../runtime/repeat-log.ts';
import { timeSlices } from '../../runtime/time-slices.ts';
import type { NodePartitions } from '../node-partitions.ts';
import type { MemoryGauge } from './memory-gauge.ts';
import type { Shortages } from './shortages.ts';
import { bytesOfUses, heavyUses, tableCensus } from './table-census.ts';

/** Time between two counts of the tables. Under pressure, the peers hear of each. */
const CENSUS_MILLISECONDS = { calm: 5_000, pressed: 500 } as const;
/** A report counts for this long. It outlasts a long garbage collection of its node. */
const REPORT_MILLISECONDS = 5_000;
/** Under pressure, each cache gets this part of the budget. */
const SMALL_CACHE_PART = 1 / 128;
/** Caches stay small for this long after the pressure. Refilled at once, they would bring it back. */
const SMALL_CACHES_MILLISECONDS = 60_000;
const SHORT = 'memory is short: the node refuses what would take more; see runbook 26';

/** Tells a peer of the caller's memory. */
export const TELL_MEMORY: PeerCall<MemoryReport, null> = {
  kind: CALL_KINDS.tellMemory,
  request: binary(
    record<MemoryReport>({
      pressure: oneOf(PRESSURES, 'unknown pressure'),
      usedBytes: varint,
      bytesMax: varint,
      heavy: list(
        record<TopicUse>({
          topic: varint,
          use: oneOf(TABLE_USES, 'unknown use of memory'),
          bytes: varint,
        }),
      ),
    }),
  ),
  answer: empty,
};

export interface MemoryBudgetOptions {
  readonly node: NodeId;
  readonly calls: PeerCalls;
  readonly clock: Clock;
  readonly log: Pick<Logger, 'warn'>;
  readonly knownNodes: () => readonly NodeId[];
  readonly state: MetaState;
  readonly partitions: Pick<NodePartitions, 'all' | 'reviewSleep'>;
  readonly gauge: MemoryGauge;
  readonly shortages: Shortages;
  /** Lowers each cache to this many bytes. Infinity gives them their usual sizes again. */
  readonly limitCaches: (bytesMax: number) => void;
}

/** Acts on what the gauge measures: shrinks the caches, finds the cause, and tells all leaders. */
export class MemoryBudget {
  /** The last count of the tables; null: none is finished yet. */
  uses: readonly TopicUse[] | null = null;
  readonly #options: MemoryBudgetOptions;
  readonly #warnings: RepeatLog;
  /** Infinity while a count runs. */
  #countedAt = Number.NEGATIVE_INFINITY;
  #pressedAt = Number.NEGATIVE_INFINITY;
  #told: Pressure = 'calm';

  constructor(options: MemoryBudgetOptions) {
    this.#options = options;
    this.#warnings = new RepeatLog(
      (event, fields) => options.log.warn(fields, event),
      () => options.clock.now(),
    );
  }

  /** Returns the function that stops it. */
  start(): () => void {
    servePeer(this.#options.calls, TELL_MEMORY, async (report, _deadline, from) => {
      this.#hear(from, report);
      return null;
    });
    return this.#options.gauge.measured.add(() => this.#review());
  }

  report(): MemoryReport {
    const { bytesMax, pressure, reserveBytes, usedBytes } = this.#options.gauge;
    const heavy = pressure === 'calm' ? [] : heavyUses(this.uses ?? [], reserveBytes);
    return { pressure, usedBytes, bytesMax, heavy };
  }

  #review(): void {
    const { clock, gauge, limitCaches, shortages } = this.#options;
    const now = clock.now();
    const isCalm = gauge.pressure === 'calm';
    if (!isCalm) this.#pressedAt = now;
    const areSmall = now - this.#pressedAt < SMALL_CACHES_MILLISECONDS;
    limitCaches(areSmall ? SMALL_CACHE_PART * gauge.bytesMax : Number.POSITIVE_INFINITY);
    if (gauge.pressure !== this.#told) this.#tell();
    shortages.forgetBefore(now - REPORT_MILLISECONDS);
    if (now - this.#countedAt >= CENSUS_MILLISECONDS[isCalm ? 'calm' : 'pressed']) void this.#count();
  }

  async #count(): Promise<void> {
    const { clock, gauge, partitions, state } = this.#options;
    this.#countedAt = Number.POSITIVE_INFINITY;
    const uses = await timeSlices(clock, 'upkeep').run(tableCensus(state, partitions.all()));
    gauge.noteFreed(Math.max(0, bytesOfUses(this.uses ?? []) - bytesOfUses(uses)));
    this.uses = uses;
    this.#countedAt = clock.now();
    if (gauge.pressure !== 'calm') this.#tell();
  }

  #tell(): void {
    const { calls, clock, knownNodes, node, state } = this.#options;
    const report = this.report();
    this.#told = report.pressure;
    for (const id of knownNodes()) {
      if (id === node) this.#hear(node, report);
      // A lost report is repeated, or else the one before it expires.
      else callPeer(calls, id, TELL_MEMORY, report, clock.now() + REPORT_MILLISECONDS).catch(() => {});
    }
    if (reaches(report.pressure, 'short'))
      this.#warnings.note(
        'short',
        SHORT,
        explainMemory(report, (topic) => state.topicById(topic)?.name),
      );
  }

  #hear(node: NodeId, report: MemoryReport): void {
    const { clock, partitions, shortages } = this.#options;
    shortages.hear(node, report, clock.now());
    for (const { topic, use } of report.heavy) if (use === 'groups') partitions.reviewSleep(topic);
  }
}
