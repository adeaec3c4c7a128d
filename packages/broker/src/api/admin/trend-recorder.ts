import type { SubscriptionStanding } from '../../contracts/consume.ts';
import type { SubscriptionId } from '../../contracts/subscription.ts';
import { Scope } from '../../runtime/tasks/scope.ts';
import { timeSlices } from '../../runtime/time-slices.ts';
import type { ApiContext } from '../context.ts';
import {
  emptySample,
  FIGURES,
  SLOT_MILLISECONDS,
  SLOTS_MAX,
  type TrendSample,
  TrendSeries,
} from './trend-series.ts';

type Context = Pick<ApiContext, 'clock' | 'partitions' | 'state'>;

/** The counters of one subscription in one partition. */
interface Reading extends Pick<SubscriptionStanding, 'failures' | 'lost' | 'unsettled'> {
  readonly stored: number;
}

/**
 * Keeps the last hour of what this node has seen as a leader, in memory. It only reads counters.
 * The samples stay when a leadership moves, so the sum over all nodes has the whole hour.
 */
export class TrendRecorder {
  readonly #context: Context;
  #series = new Map<number, TrendSeries>();
  /** From the last sample, by shard. */
  #readings = new Map<number, ReadonlyMap<SubscriptionId, Reading>>();
  #slot = 0;

  constructor(context: Context) {
    this.#context = context;
  }

  /** Samples at the same times as the other nodes, until the returned function is called. */
  start(): () => void {
    const { clock } = this.#context;
    const scope = new Scope(clock);
    scope.spawn(async () => {
      for (;;) {
        await scope.pause(SLOT_MILLISECONDS - (clock.wallTime() % SLOT_MILLISECONDS));
        const slot = Math.round(clock.wallTime() / SLOT_MILLISECONDS);
        // A timer that fires early fires again for the same slot.
        if (slot !== this.#slot) await this.#sample(scope, slot);
      }
    });
    return () => scope.end();
  }

  /** The sums over these subscriptions, for the hour from `firstSlot` on. */
  async sums(subscriptions: readonly number[], firstSlot: number): Promise<TrendSample[]> {
    const slices = timeSlices(this.#context.clock);
    const sums = Array.from({ length: SLOTS_MAX }, () => FIGURES.map(() => 0));
    for (const id of subscriptions) {
      if (slices.over) await slices.next();
      this.#series.get(id)?.addTo(sums, firstSlot);
    }
    return sums.map((sum) => Object.fromEntries(FIGURES.map((name, at) => [name, sum[at]])) as TrendSample);
  }

  async #sample(scope: Scope, slot: number): Promise<void> {
    const { clock, state } = this.#context;
    const slices = timeSlices(clock, 'metrics');
    // The clock was set back, so the samples have wrong times.
    if (slot < this.#slot) this.#series.clear();
    const samples = await this.#read(scope, slot === this.#slot + 1);
    const kept = new Map<number, TrendSeries>();
    for (const topic of state.topics()) {
      if (slices.over) await scope.wait(slices.next());
      for (const { id } of state.subscriptions(topic.id)) {
        const series = this.#series.get(id) ?? new TrendSeries();
        series.add(slot, { ...(samples.get(id) ?? emptySample()), partitions: topic.partitions.length });
        kept.set(id, series);
      }
    }
    this.#series = kept;
    this.#slot = slot;
  }

  /** `isNextSlot`: the last readings are one slot old, so differences belong to this slot. */
  async #read(scope: Scope, isNextSlot: boolean): Promise<Map<SubscriptionId, TrendSample>> {
    const { clock, partitions } = this.#context;
    const slices = timeSlices(clock, 'metrics');
    const samples = new Map<SubscriptionId, TrendSample>();
    const all = new Map<number, ReadonlyMap<SubscriptionId, Reading>>();
    for (const partition of [...partitions.all()]) {
      if (slices.over) await scope.wait(slices.next());
      const readings = new Map<SubscriptionId, Reading>();
      for (const { subscription, failures, lost, unsettled } of partition.dispatch.standings()) {
        const now = { failures, lost, unsettled, stored: partition.highWatermark };
        const before = this.#readings.get(partition.shard.id)?.get(subscription);
        const sample = samples.get(subscription) ?? emptySample();
        sample.unsettled += unsettled;
        if (before === undefined) sample.failures += failures;
        else if (isNextSlot) addChange(sample, before, now);
        samples.set(subscription, sample);
        readings.set(subscription, now);
      }
      if (readings.size > 0) all.set(partition.shard.id, readings);
    }
    this.#readings = all;
    return samples;
  }
}

function addChange(sample: TrendSample, before: Reading, now: Reading): void {
  const stored = Math.max(0, now.stored - before.stored);
  const lost = Math.max(0, now.lost - before.lost);
  sample.measured++;
  sample.stored += stored;
  // A rewind adds unsettled messages that are not new.
  sample.settled += Math.max(0, before.unsettled + stored - lost - now.unsettled);
  // A new term counts its failures from 0.
  sample.failures += now.failures < before.failures ? now.failures : now.failures - before.failures;
}
