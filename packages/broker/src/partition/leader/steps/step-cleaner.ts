import type { ShardId } from '@seriatim/multiraft';
import type { PartitionContext } from '../../state/partition-context.ts';
import { outboxOf } from '../../state/steps/forward-marks.ts';
import {
  COMMAND_DROP_STATES,
  encodeReleaseMarks,
  encodeValues,
  NO_STATE,
} from '../../state/steps/step-command.ts';
import { ANSWER_MILLISECONDS } from '../moves/ask-remainders.ts';
import { askStays, byVersion, type MovedStatesOptions } from './moved-states.ts';
import { asRefusal } from './step-entries.ts';

/** Stays that one round asks other partitions about. */
const STAYS_AT_ONCE = 64;

export interface StepCleanerOptions
  extends MovedStatesOptions,
    Pick<PartitionContext, 'clock' | 'forwardedTo' | 'shard'> {
  /** True while a subscription works on the group. */
  readonly inUse: (group: number) => boolean;
}

/** Removes the marks and the states of old stays that only keep their groups in memory. */
export class StepCleaner {
  readonly #options: StepCleanerOptions;
  /** The stays that the next rounds look at. */
  #stays: number[] = [];
  #isRunning = false;

  constructor(options: StepCleanerOptions) {
    this.#options = options;
  }

  /** Call it regularly while this replica leads. A later round repeats what fails. */
  async round(): Promise<void> {
    if (this.#isRunning) return;
    this.#isRunning = true;
    await Promise.all([this.#releaseMarks(), this.#dropStates().catch(asRefusal)]);
    this.#isRunning = false;
  }

  async #releaseMarks(): Promise<void> {
    const { clock, forwardedTo, shard, state } = this.#options;
    const floors = new Map<string, number>();
    const ask = async (source: string): Promise<void> => {
      const outbox = outboxOf(source);
      const floor = await forwardedTo(
        outbox.shard as ShardId,
        outbox.subscription,
        clock.now() + ANSWER_MILLISECONDS,
      );
      if (floor > state.steps.marks.floor(source)) floors.set(source, floor);
    };
    await Promise.all(state.steps.marks.sources().map((source) => ask(source).catch(asRefusal)));
    if (floors.size > 0) shard.propose(encodeReleaseMarks(floors), () => {});
  }

  /** Looks only at stays without stored messages, because no other stay could end. */
  async #dropStates(): Promise<void> {
    const { former, lowWatermark, records, steps } = this.#options.state;
    if (this.#stays.length === 0 && steps.tables.size > 0) {
      const stays = new Set([...records.moved(), ...former.numbers()]);
      this.#stays = [...stays].filter(
        (group) => records.lastOffset(group) < lowWatermark && steps.keeps(group),
      );
    }
    for (const group of this.#stays.splice(-STAYS_AT_ONCE))
      for (const subscription of steps.tables.keys()) await this.#dropState(subscription, group);
  }

  /** Drops a value that a later stay has replaced, or an empty value that hides no other one. */
  async #dropState(subscription: number, group: number): Promise<void> {
    const { clock, inUse, shard, state } = this.#options;
    const pointer = state.steps.pointer(subscription, group);
    if (pointer === undefined || inUse(group) || (pointer.length > 0 && !state.former.has(group))) return;
    const routeEpoch = state.records.routeEpoch(group);
    const ask = askStays(this.#options, group, { subscription, exceptEpoch: routeEpoch }, 'all');
    const other = await ask(clock.now() + ANSWER_MILLISECONDS);
    const isUnused =
      other === undefined
        ? pointer.length === 0
        : other.routeEpoch > routeEpoch && byVersion(other, { ...pointer, routeEpoch }) > 0;
    const value = { group, replaces: pointer.index, stored: NO_STATE };
    if (isUnused) shard.propose(encodeValues(COMMAND_DROP_STATES, subscription, [value]), () => {});
  }
}
