import { lastingPartsIn, nameIn, type OpenPartition } from '@seriatim/broker/internal';
import type { SimulatedCluster } from '../nodes/simulated-cluster.ts';
import { brokenInvariant, type LastingRecord } from './sleep-invariants.ts';

type State = OpenPartition['state'];

/** One sleep of a stay with a lasting record. */
export interface Sleep extends LastingRecord {
  readonly group: string;
  readonly partition: number;
  readonly shard: number;
  readonly sleptAt: number;
  wokeAt: number;
}

/** A partition. */
interface Place {
  readonly topic: string;
  /** The state of the replica that is furthest ahead. */
  state: State;
  sleeps: Sleep[];
  records: number;
}

/** Follows the lasting records of sleeping groups, and checks the replicated state against them. */
export class SleepWatch {
  readonly #world: SimulatedCluster;
  /** By shard. */
  readonly #places = new Map<number, Place>();

  constructor(world: SimulatedCluster) {
    this.#world = world;
  }

  /** Call it once for each replica. The commands that it has applied before can stay unknown. */
  meet(topic: string, shard: number, { partition, state }: OpenPartition): void {
    const place = this.#places.get(shard) ?? { topic, state, sleeps: [], records: 0 };
    this.#places.set(shard, place);
    // `state.listen` would count this listener as one of the leader's term.
    state.listeners.add({
      slept: ({ index, records }) => {
        if (place.sleeps.some(({ record }) => record.index === index)) return;
        if (new Set(records.map(({ group }) => group)).size < records.length)
          this.#world.faults.push(`lasting: in ${topic}, entry ${index} has two records of one group`);
        const times = { sleptAt: this.#world.scheduler.now, wokeAt: Number.POSITIVE_INFINITY };
        for (const record of records.filter((one) => state.sleep.lasting.isLive(one))) {
          const group = nameIn(record);
          place.sleeps.push({ record, parts: lastingPartsIn(record), group, partition, shard, ...times });
          this.#world.note(`${group} sleeps at ${topic}/${partition} in entry ${index}`);
        }
      },
    });
  }

  /** Call it when a replica is ahead of all others. Returns the kinds of its new commands. */
  follow(shard: number, state: State): ('lastingSleep' | 'lastingWake')[] {
    const place = this.#places.get(shard);
    if (place === undefined) return [];
    const { lasting } = state.sleep;
    const before = place.records;
    Object.assign(place, { state, records: lasting.sums.records });
    const woken = place.sleeps.filter((sleep) => isLive(sleep) && !lasting.isLive(sleep.record));
    for (const sleep of woken) {
      sleep.wokeAt = this.#world.scheduler.now;
      this.#world.note(`${sleep.group} wakes at ${place.topic}/${sleep.partition}`);
    }
    const broken = brokenInvariant(state, place.sleeps.filter(isLive));
    if (broken !== undefined) this.#world.faults.push(`lasting: in ${place.topic}, ${broken}`);
    return [
      ...(place.records > before - woken.length ? (['lastingSleep'] as const) : []),
      ...(woken.length > 0 ? (['lastingWake'] as const) : []),
    ];
  }

  /** All sleeps in a topic. Those of one partition are in their order. */
  all(topic: string): Sleep[] {
    return this.#of(topic).flatMap(({ sleeps }) => sleeps);
  }

  /** The sleep of a group's present stay, if no stay of the group is in memory. */
  current(topic: string, group: string): Sleep | undefined {
    const name = Buffer.from(group);
    const isInMemory = ({ state }: Place): boolean =>
      state.names.find(name, 0, name.length) >= 0 || state.former.of(name.toString('latin1')).length > 0;
    if (this.#of(topic).some(isInMemory)) return undefined;
    return this.all(topic).find((sleep) => sleep.group === group && isLive(sleep) && !sleep.parts.isFormer);
  }

  /** True if a group of the topic sleeps with a state. */
  hasStates(topic: string): boolean {
    return this.all(topic).some((sleep) => isLive(sleep) && hasValue(sleep));
  }

  /** Forgets what the shards did after they had these states. */
  rollBack(states: ReadonlyMap<number, State>): void {
    for (const [shard, state] of states) {
      const place = this.#places.get(shard);
      if (place === undefined) continue;
      const sleeps = place.sleeps.filter(({ record }) => record.index <= state.appliedIndex);
      for (const sleep of sleeps)
        if (state.sleep.lasting.isLive(sleep.record)) sleep.wokeAt = Number.POSITIVE_INFINITY;
      Object.assign(place, { state, sleeps, records: state.sleep.lasting.sums.records });
    }
  }

  #of(topic: string): Place[] {
    return [...this.#places.values()].filter((place) => place.topic === topic);
  }
}

export const isLive = ({ wokeAt }: Sleep): boolean => wokeAt === Number.POSITIVE_INFINITY;

/** The empty state of a moved group does not count. */
export const hasValue = ({ parts }: Sleep): boolean => parts.states.some(({ length }) => length > 0);
