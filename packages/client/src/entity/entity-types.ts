/** What applications see of entities. All types follow from the definition. */
import type { MessageCallOptions } from '../calls/call-options.ts';
import type { Duration } from '../contracts/arguments.ts';
import type { OrderedMessage } from '../contracts/message.ts';
import type { StandardSchema } from '../typed/standard-schema.ts';
import type { TypedOrderedMessage } from '../typed/typed-producer.ts';
import type { TypedTopic } from '../typed/typed-topic.ts';
import type { Entity } from './entity.ts';

/** The state and the methods of an entity. Callers and workers share it. */
export interface EntityDefinition {
  /** If the schema has a default, that is the state of a new key. Otherwise it is `undefined`. */
  readonly state: StandardSchema;
  /**
   * A name is a letter and up to 63 further letters, digits and underscores. It can't be `then`,
   * `toJSON`, or a name that every object has, such as `constructor`.
   */
  readonly methods: Readonly<Record<string, EntityMethod>>;
  /**
   * Topics for {@link EntitySelf.emit} that `serve` creates if they are missing. Methods can also
   * emit to any other topic that exists.
   * @defaultValue none
   */
  readonly emitsTo?: readonly string[] | undefined;
  /**
   * For how long a repeated call gets the first reply: a text with a unit. `serve` never shortens
   * it. A partition remembers 4,000,000 calls, so a longer window allows fewer calls a second.
   * @defaultValue `'1h'`
   */
  readonly idWindow?: string | undefined;
  /**
   * For how long a send or a timer can fail before it parks its key. `serve` never shortens it.
   * Keep it well above four times `handlerTimeout`, or a call that hangs can park its key too.
   * @defaultValue `'1h'`
   */
  readonly retryFor?: Duration | undefined;
}

/** One method of an entity. Its schemas see each value after its conversion to JSON. */
export interface EntityMethod {
  /**
   * The caller passes this schema's input, and the handler gets its output. A field that only the
   * sender's schema has waits for a newer worker.
   * @defaultValue the method takes nothing
   */
  readonly input?: StandardSchema | undefined;
  /**
   * The handler returns this schema's input, and the caller gets its output.
   * @defaultValue the method returns nothing
   */
  readonly output?: StandardSchema | undefined;
  /**
   * Only sends and timers reach the method. Any token with the right `produce` can write a send.
   * @defaultValue false
   */
  readonly internal?: boolean | undefined;
}

/** The second argument of a call. For a method without input, the first one is `undefined`. */
export interface EntityCallOptions extends Omit<MessageCallOptions, 'independent'> {}

/** @inline */
type InputOf<Schema> = Schema extends StandardSchema<infer Input, unknown> ? Input : never;
/** @inline */
type OutputOf<Schema> = Schema extends StandardSchema<unknown, infer Output> ? Output : never;
/** @inline */
type Passed<Method> = Method extends { readonly input: infer Schema extends object }
  ? InputOf<Schema>
  : undefined;
/** @inline */
type IsInternal<Method> = Method extends { readonly internal: infer Flag } ? Flag : false;
/** @inline */
type Reply<Method> = Method extends { readonly output: infer Schema extends object }
  ? Promise<OutputOf<Schema>>
  : Promise<void>;

/** The state of one key. It includes `undefined` unless the schema has a default. */
export type EntityState<Definition extends EntityDefinition> =
  | (Definition['state'] extends StandardSchema<unknown, infer Output> ? Output : never)
  | (unknown extends InputOf<Definition['state']>
      ? undefined
      : Exclude<undefined, InputOf<Definition['state']>>);

/** The public methods of one key. See {@link Entity.of}. */
export type EntityCalls<Definition extends EntityDefinition> = {
  readonly [Name in keyof Definition['methods'] as true extends IsInternal<Definition['methods'][Name]>
    ? never
    : Name]: undefined extends Passed<Definition['methods'][Name]>
    ? (
        input?: Passed<Definition['methods'][Name]>,
        options?: EntityCallOptions,
      ) => Reply<Definition['methods'][Name]>
    : (
        input: Passed<Definition['methods'][Name]>,
        options?: EntityCallOptions,
      ) => Reply<Definition['methods'][Name]>;
};

/** All methods of an entity, for a send or a timer. They give no reply. */
export type EntitySends<Definition extends EntityDefinition> = {
  readonly [Name in keyof Definition['methods']]: undefined extends Passed<Definition['methods'][Name]>
    ? (input?: Passed<Definition['methods'][Name]>) => void
    : (input: Passed<Definition['methods'][Name]>) => void;
};

/** A handler for each method. See {@link Entity.serve}. */
export type EntityHandlers<Definition extends EntityDefinition> = {
  readonly [Name in keyof Definition['methods']]: (
    self: EntitySelf<Definition>,
    input: Definition['methods'][Name] extends { readonly input: infer Schema extends object }
      ? OutputOf<Schema>
      : undefined,
  ) => Definition['methods'][Name] extends { readonly output: infer Schema extends object }
    ? InputOf<Schema> | Promise<InputOf<Schema>>
    : void | Promise<void>;
};

/**
 * The first argument of a handler. Its effects are one {@link Step}, and have that one's limits. An
 * invalid effect refuses the request with INVALID_RESULT, even if the handler catches the error.
 * After the handler's end, the state and the methods throw CLOSED.
 */
export interface EntitySelf<Definition extends EntityDefinition> {
  readonly key: string;
  /** The number of the message among those of this key. */
  readonly sequence: number;
  /** When the message was stored, or its timer was due. Use it in place of `Date.now()`. */
  readonly timestamp: number;
  /** See {@link StoredMessage.messageId}. Use it in place of a random id. */
  readonly messageId: string;
  /** Aborts at the handler's time limit, or when the worker loses the key. */
  readonly signal: AbortSignal;
  /**
   * Change it in place, or assign it. `undefined` removes it. What you change must be valid input
   * of the schema. Stored fields that the schema does not know stay, as with {@link TypedStep.set}.
   * If you set such a field, the result is INVALID_RESULT. A method that only reads the state stores
   * the defaults that it has seen, unless the key has no state and its default is a constant.
   */
  get state(): EntityState<Definition>;
  set state(state: EntityState<Definition> | undefined);
  /** Sends to another key, exactly once and in order: `self.to('bob').credit({ cents })`. */
  to(key: string): EntitySends<Definition>;
  /** Sends to a key of another entity. The method fails if nobody has ever served that one. */
  to<Other extends EntityDefinition>(entity: Entity<Other>, key: string): EntitySends<Other>;
  /** Sends text or bytes to a topic. The method fails if that topic does not exist. */
  emit(topic: string, message: OrderedMessage): void;
  /** Sends a value to a typed topic. */
  emit<Input, Output>(topic: TypedTopic<Input, Output>, message: TypedOrderedMessage<NoInfer<Input>>): void;
  /**
   * Sets or replaces the timer of this name: `self.timer('unpaid', { after: '15m' }).expire()`.
   * `after` counts from {@link timestamp}. The method runs before each message that was stored at
   * or after the due time. With 256 pending timers, a further one blocks the key until one fires.
   */
  timer(
    name: string,
    time: { readonly after: Duration } | { readonly at: Date | number },
  ): EntitySends<Definition>;
  /** Cancels a timer. Its method does not run, even if the timer has fired. */
  cancelTimer(name: string): void;
}
