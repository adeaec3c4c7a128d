/** A topic of several partitions, driven by hand: its groups move from one to another. */
import { SUBSCRIPTION_START_EARLIEST } from '@seriatim/protocol';
import type { AppendAnswer } from '../../../../src/contracts/cluster.ts';
import type { PartitionMoves, SealedGroups } from '../../../../src/contracts/move.ts';
import type { SubscriptionId } from '../../../../src/contracts/subscription.ts';
import type { SubscriptionLimits } from '../../../../src/partition/leader/dispatch/limits.ts';
import type { PartitionConfig } from '../../../../src/partition/state/config.ts';
import { batch } from '../../batches.ts';
import { type Setup, settle, setUp } from '../../setup.ts';
import { FakeConsumer } from '../dispatch/fake-consumer.ts';

const CALL_MILLISECONDS = 1_000;

interface RouteOf {
  readonly partition: number;
  readonly epoch: number;
}

/** Where a move of one group stopped. Each step may be done again. */
export type MoveStep = 'seal' | 'install' | 'route';

export class MovingTopic {
  readonly partitions: Setup[] = [];
  /** As the meta shard keeps them. */
  readonly routes = new Map<string, RouteOf>();
  generation = 1;
  /** All installations so far. */
  readonly installations: {
    readonly partition: number;
    readonly routeEpoch: number;
    readonly sealed: SealedGroups;
  }[] = [];
  #index = 10;

  static async create(
    partitions: number,
    config: Partial<PartitionConfig> = {},
    limits: Partial<SubscriptionLimits> = {},
  ): Promise<MovingTopic> {
    const topic = new MovingTopic();
    for (let partition = 0; partition < partitions; partition++) {
      const setup = await setUp(
        config,
        limits,
        {},
        {
          partition,
          movesOf: (other) => topic.moves(other),
          partitionOf: async (group) => topic.routes.get(group)?.partition ?? -1,
          routeEpochOf: (name) => topic.routes.get(Buffer.from(name).toString('utf8'))?.epoch ?? 0,
        },
      );
      topic.partitions.push(setup);
      setup.shard.leadConfirmed();
    }
    await topic.begin(1);
    return topic;
  }

  at(partition: number): Setup {
    const setup = this.partitions[partition];
    if (setup === undefined) throw new Error(`no partition ${partition}`);
    return setup;
  }

  moves(partition: number): PartitionMoves {
    return this.at(partition).partition.administration;
  }

  /**
   * The subscription begins in a generation, one partition after the other. `kind`: at their start
   * or end. `begun` is called when partition `first` has begun, before the others.
   */
  async begin(
    generation: number,
    { kind = SUBSCRIPTION_START_EARLIEST as number, first = 0, begun = async (): Promise<void> => {} } = {},
  ): Promise<void> {
    this.generation = generation;
    const start = { kind, offset: 0, time: 0 };
    const subscription = 1 as SubscriptionId;
    const step = { type: 'pin', operation: 1, subscription, generation, start } as const;
    for (const { definitions } of this.partitions) definitions.change(1, { generation });
    for (let at = 0; at < this.partitions.length; at++) {
      const { partition, clock } = this.at((first + at) % this.partitions.length);
      partition.definitionsChanged();
      await this.#until(partition.administration.changePosition(step, clock.time + CALL_MILLISECONDS));
      partition.definitionsChanged();
      if (at === 0) await begun();
    }
  }

  /** Lets everything happen that can without time passing. */
  async turn(rounds = 6): Promise<void> {
    for (let round = 0; round < rounds; round++) {
      for (const { clock, shard } of this.partitions) {
        clock.turn();
        shard.commit();
        shard.confirmReads(shard.leads);
      }
      await settle();
    }
  }

  async pass(milliseconds: number): Promise<void> {
    for (const { clock } of this.partitions) {
      clock.wall += milliseconds;
      clock.advance(milliseconds);
    }
    await this.turn();
  }

  /** The group's route; a new group gets one. */
  route(group: string): RouteOf {
    const known = this.routes.get(group);
    if (known !== undefined) return known;
    const route = { partition: this.#index % this.partitions.length, epoch: ++this.#index };
    this.routes.set(group, route);
    return route;
  }

  /** Gives a sleeping group its route back, as the assigner does before it makes a new one. */
  async wake(group: string): Promise<void> {
    if (this.routes.has(group)) return;
    for (const [partition, { partition: opened }] of this.partitions.entries()) {
      if (opened.sleepingCount() === 0) continue;
      const { groups } = await this.#until(opened.findGroups([Buffer.from(group)], 0));
      for (const { routeEpoch: epoch } of groups)
        if (epoch > (this.routes.get(group)?.epoch ?? 0)) this.routes.set(group, { partition, epoch });
    }
  }

  /** Sends messages of one group, with the route as it is now or the one given. */
  async send(
    group: string,
    values: readonly string[],
    producer = { id: 0, epoch: 0, sequence: 0 },
    { partition, epoch } = this.route(group),
  ): Promise<AppendAnswer> {
    const { clock, partition: opened } = this.at(partition);
    const runs = [{ group, routeEpoch: epoch, values, sequence: producer.sequence }];
    return this.#until(opened.append(batch(runs, producer), clock.time + CALL_MILLISECONDS));
  }

  /**
   * Moves a group. `last`: the step behind which the mover dies. `meanwhile` is called while the
   * seal is not committed.
   */
  async move(
    group: string,
    to: number,
    last: MoveStep = 'route',
    meanwhile = async (): Promise<void> => {},
  ): Promise<void> {
    const { partition, epoch } = this.route(group);
    const next = ++this.#index;
    const sealing = this.seal(partition, [group], epoch);
    await this.turn(1);
    await meanwhile();
    const sealed = await sealing;
    if (last === 'seal') return;
    this.installations.push({ partition: to, routeEpoch: next, sealed });
    await this.install(this.installations.length - 1);
    if (last === 'route') this.routes.set(group, { partition: to, epoch: next });
  }

  seal(partition: number, groups: readonly string[], routeEpoch: number): Promise<SealedGroups> {
    const routes = groups.map((group) => ({ group, routeEpoch }));
    return this.#call(partition, (moves, deadline) => moves.seal(routes, deadline));
  }

  /** Repeats an installation; the partition may refuse it. */
  install(number: number): Promise<void> {
    const { partition, routeEpoch, sealed } = this.installations[number] ?? {};
    if (partition === undefined || routeEpoch === undefined || sealed === undefined) return Promise.resolve();
    return this.#call(partition, (moves, deadline) => moves.install(routeEpoch, sealed, deadline));
  }

  async attach(partition: number, name: string, credit = 1_000): Promise<FakeConsumer> {
    const consumer = new FakeConsumer(name);
    consumer.creditMessages = credit;
    await this.#until(consumer.attach(this.at(partition).partition));
    await this.turn();
    return consumer;
  }

  /** `restored`: the new leader begins from an image. */
  async changeLeader(partition: number, restored = false): Promise<void> {
    const { partition: opened, shard } = this.at(partition);
    shard.lose();
    await this.turn();
    if (restored) opened.state.restore([...opened.state.image()]);
    shard.leadConfirmed();
    await this.turn();
  }

  #call<T>(partition: number, call: (moves: PartitionMoves, deadline: number) => Promise<T>): Promise<T> {
    return this.#until(call(this.moves(partition), this.at(partition).clock.time + CALL_MILLISECONDS));
  }

  async #until<T>(promise: Promise<T>): Promise<T> {
    promise.catch(() => {});
    await this.turn();
    return promise;
  }
}
