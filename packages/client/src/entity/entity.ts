import { STATE_LIST_OPTIONS, type StateListOptions } from '../admin/state-list.ts';
import { beginNow, optionsReader } from '../connection/cluster-client.ts';
import type { RunOptions } from '../consumer/consumer-config.ts';
import { text } from '../contracts/arguments.ts';
import type { StandardSchema } from '../typed/standard-schema.ts';
import type { TypedTopic } from '../typed/typed-topic.ts';
import { defaultState } from './default-state.ts';
import { type CheckedDefinition, checkDefinition, definitions } from './definition.ts';
import type { EntityCluster } from './entity-cluster.ts';
import type {
  EntityCallOptions,
  EntityCalls,
  EntityDefinition,
  EntityHandlers,
  EntityState,
} from './entity-types.ts';
import { type EntityWorker, startWorker } from './entity-worker.ts';
import { ENTITY_SUBSCRIPTION } from './envelope.ts';
import { MethodCaller } from './method-caller.ts';

const listOptions = optionsReader<StateListOptions>(STATE_LIST_OPTIONS);

/** The method's schema checks each call. A schema that returned the call would refuse its long decimals. */
const UNREAD: StandardSchema = { '~standard': { version: 1, validate: () => ({ value: null }) } };

/**
 * Things of one kind, such as wallets. Each has a key and a state, and runs one method at a time.
 * In the broker, it is a topic with the subscription `entity`, and each key is a group.
 *
 * @example
 * ```ts
 * const counters = cluster.entity('counters', {
 *   state: z.int().default(0),
 *   methods: { add: { input: z.int(), output: z.int() } },
 * });
 * await counters.serve({ add: (self, amount) => (self.state += amount) });
 * console.log(await counters.of('visits').add(1, { id: 'visit-17' }));
 * ```
 */
export class Entity<Definition extends EntityDefinition> {
  /** Also the name of its topic. */
  readonly name: string;
  readonly #cluster: EntityCluster;
  readonly #definition: CheckedDefinition;
  readonly #topic: TypedTopic<unknown>;
  readonly #callers: readonly MethodCaller[];

  /** @hidden Use `cluster.entity()` to create one. */
  constructor(cluster: EntityCluster, name: string, definition: Definition) {
    this.#definition = checkDefinition(name, definition);
    this.name = name;
    this.#cluster = cluster;
    this.#topic = cluster.topic(name, { schema: UNREAD });
    const offered = [...this.#definition.methods.values()].filter(({ internal }) => !internal);
    this.#callers = offered.map((method) => new MethodCaller(cluster, this.#topic, method));
    definitions.set(this, this.#definition);
  }

  /**
   * Gives the public methods of a key, which has 1 to 256 bytes. A call throws a {@link Refusal},
   * or fails as {@link OrderedProducer.call} does. Calls that overlap have no order, and each
   * fails alone. They need the rights `produce` and `read`. Inside a method or a step, a call fails
   * with INVALID_ARGUMENT; use `self.to` there.
   *
   * If no worker has created the entity yet, a call waits for that until its timeout. It then
   * throws UNKNOWN_TOPIC or UNKNOWN_SUBSCRIPTION.
   */
  of(key: string): EntityCalls<Definition> {
    const calls = Object.create(null);
    for (const caller of this.#callers)
      calls[caller.name] = (input: unknown, options?: EntityCallOptions) => caller.call(key, input, options);
    return calls;
  }

  /**
   * Ensures the topic, the subscription and the topics of `emitsTo`, starts a worker, and resolves
   * when that is connected. Any number of workers can run. Here, the default of `handlerTimeout` is
   * 30 s. If the subscription was deleted, it throws UNKNOWN_SUBSCRIPTION until you create one.
   *
   * A worker needs the rights `consume` and `produce`, and `produce` on the targets of its sends.
   * It needs `admin` only to create or change something, as at the first send to a new target.
   */
  serve(handlers: EntityHandlers<Definition>, options?: RunOptions): Promise<EntityWorker> {
    return startWorker(this.#cluster, this.#definition, handlers, options);
  }

  /**
   * Gives the committed state of a key. It needs no running worker, and does not wait for the key's
   * pending messages. Throws UNKNOWN_TOPIC before the first {@link serve}, and INVALID_MESSAGE if
   * the state does not fit the schema. It stores nothing, so a generated default is a new one each
   * time, until a method has read the state.
   */
  async state(key: string): Promise<EntityState<Definition>> {
    const schema = this.#definition.state;
    const stored = await this.#topic.state(ENTITY_SUBSCRIPTION, text(key, 'key'), schema);
    return (stored === undefined ? (await defaultState(schema)).value : stored) as EntityState<Definition>;
  }

  /** Lists the keys that have stored a state, as {@link TypedTopic.states} does. */
  states(
    options?: StateListOptions,
  ): AsyncGenerator<
    { readonly key: string; readonly state: Exclude<EntityState<Definition>, undefined> },
    void,
    void
  > {
    return beginNow(() => {
      const schema = this.#definition.state;
      const listed = this.#topic.states(ENTITY_SUBSCRIPTION, { ...listOptions(options), schema });
      return (async function* () {
        for await (const { group, state } of listed)
          yield { key: group, state: state as Exclude<EntityState<Definition>, undefined> };
      })();
    });
  }
}
