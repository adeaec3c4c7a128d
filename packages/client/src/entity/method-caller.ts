import type { Buffer } from 'node:buffer';
import { CallError } from '../calls/call-error.ts';
import { type CheckedOptions, type MessageCallOptions, readCallOptions } from '../calls/call-options.ts';
import { SeriatimError } from '../contracts/error.ts';
import { DEFAULT_PRODUCER_CONFIG } from '../producer/producer-config.ts';
import { describeIssues, writeValue } from '../typed/json-value.ts';
import type { StandardSchema } from '../typed/standard-schema.ts';
import type { TypedTopic } from '../typed/typed-topic.ts';
import type { CheckedMethod } from './definition.ts';
import type { EntityCluster } from './entity-cluster.ts';
import { ENTITY_SUBSCRIPTION, inputIn, type ReplyEnvelope, refusalIn, replySchema } from './envelope.ts';
import { headersFor } from './ignored-fields.ts';
import { invalidInput, readInput, sortedInput } from './method-input.ts';
import { Refusal } from './refusal.ts';

/** How often a call looks for an entity that no worker has created yet. */
const MISSING_PAUSE_MILLISECONDS = 250;

/** Makes the calls of one method, as typed calls. */
export class MethodCaller {
  readonly name: string;
  readonly #cluster: EntityCluster;
  readonly #method: CheckedMethod;
  readonly #topic: TypedTopic<unknown>;
  readonly #replySchema: StandardSchema<unknown, ReplyEnvelope>;

  constructor(cluster: EntityCluster, topic: TypedTopic<unknown>, method: CheckedMethod) {
    this.name = method.name;
    this.#cluster = cluster;
    this.#method = method;
    this.#topic = topic;
    this.#replySchema = replySchema(method.output);
  }

  async call(key: string, input: unknown, given: MessageCallOptions | undefined): Promise<unknown> {
    const { clock } = this.#cluster;
    const checked = readCallOptions(given, ['id']);
    const options = {
      id: checked.id,
      timeout: checked.timeoutMilliseconds ?? DEFAULT_PRODUCER_CONFIG.timeout,
      signal: given?.signal,
      schema: this.#replySchema,
    };
    const deadline = clock.now() + options.timeout;
    const value = { call: this.name, input: sortedInput(this.#method, input) };
    const json = writeValue(value);
    if (json.issues !== undefined)
      throw invalidInput(describeIssues(json.issues, `the input of ${this.name}`));
    let read = readInput(this.#method, inputIn(json.value));
    if (read instanceof Promise) {
      read = await this.#inTime(read, options.timeout, checked.signal);
      options.timeout = Math.max(deadline - clock.now(), 1);
    }
    if (read instanceof Refusal) throw read;
    const message = { group: key, value, headers: headersFor(read.dropped) };
    for (;;) {
      try {
        const { output, refusal } = await this.#topic.call(ENTITY_SUBSCRIPTION, message, options);
        if (refusal !== undefined) throw refusal;
        return output;
      } catch (error) {
        if (error instanceof CallError && error.code === 'REFUSED')
          throw refusalIn(error.details['reply'] as Buffer);
        if (!(error instanceof SeriatimError) || error.outcome !== 'not-applied') throw error;
        const hasTime = deadline - clock.now() > 2 * MISSING_PAUSE_MILLISECONDS;
        if (!isMissing(error) || !hasTime) throw this.#explained(error);
      }
      await this.#cluster.sleep(MISSING_PAUSE_MILLISECONDS);
      options.timeout = deadline - clock.now();
    }
  }

  /** The call's timeout and signal also hold for an asynchronous schema. */
  async #inTime<Value>(
    check: Promise<Value>,
    timeout: number,
    signal: CheckedOptions['signal'],
  ): Promise<Value> {
    let end = (): void => {};
    const stopped = new Promise<never>((_resolve, reject) => {
      const stop = (): void => {
        const problem = `the call ended before the schema had checked the input of ${this.name}; nothing was sent`;
        reject(
          new SeriatimError(signal?.aborted ? 'CANCELLED' : 'DEADLINE', problem, { outcome: 'not-applied' }),
        );
      };
      const cancel = this.#cluster.clock.schedule(timeout, stop);
      signal?.addEventListener('abort', stop);
      if (signal?.aborted) stop();
      end = () => {
        cancel();
        signal?.removeEventListener('abort', stop);
      };
    });
    return Promise.race([check, stopped]).finally(end);
  }

  #explained(error: SeriatimError): Error {
    const { code, details, message } = error;
    if (!isMissing(error)) return error;
    const advice = `a worker creates the entity ${this.#topic.name} with serve()`;
    return new SeriatimError(code, `${message}; ${advice}`, { details, cause: error });
  }
}

const isMissing = ({ code }: SeriatimError): boolean =>
  code === 'UNKNOWN_TOPIC' || code === 'UNKNOWN_SUBSCRIPTION';
