import type { Buffer } from 'node:buffer';
import { CallError } from '../calls/call-error.ts';
import { type MessageCallOptions, readCallOptions } from '../calls/call-options.ts';
import { SeriatimError } from '../contracts/error.ts';
import { DEFAULT_PRODUCER_CONFIG } from '../producer/producer-config.ts';
import { describeIssues } from '../typed/json-value.ts';
import type { SchemaIssue, StandardSchema } from '../typed/standard-schema.ts';
import type { TypedTopic } from '../typed/typed-topic.ts';
import type { CheckedMethod } from './definition.ts';
import type { EntityCluster } from './entity-cluster.ts';
import { ENTITY_SUBSCRIPTION, type ReplyEnvelope, refusalIn, replySchema } from './envelope.ts';
import { andThen } from './eventually.ts';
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

  constructor(cluster: EntityCluster, entity: string, method: CheckedMethod) {
    this.name = method.name;
    this.#cluster = cluster;
    this.#method = method;
    this.#topic = cluster.topic(entity, { schema: callSchema(method) });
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
    const message = { group: key, value: { call: this.name, input: sortedInput(this.#method, input) } };
    const deadline = clock.now() + options.timeout;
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

  #explained(error: SeriatimError): Error {
    const { code, details, message } = error;
    const issues = details['issues'] as readonly SchemaIssue[] | undefined;
    if (issues !== undefined) return invalidInput(describeIssues(issues, `the input of ${this.name}`));
    if (!isMissing(error)) return error;
    const advice = `a worker creates the entity ${this.#topic.name} with serve()`;
    return new SeriatimError(code, `${message}; ${advice}`, { details, cause: error });
  }
}

const isMissing = ({ code }: SeriatimError): boolean =>
  code === 'UNKNOWN_TOPIC' || code === 'UNKNOWN_SUBSCRIPTION';

/** A typed call throws what its schema throws, and sends nothing. */
function callSchema(method: CheckedMethod): StandardSchema {
  const accepted = (input: { value: unknown } | Refusal): { value: unknown } => {
    if (input instanceof Refusal) throw input;
    return input;
  };
  return {
    '~standard': { version: 1, validate: (call) => andThen(readInput(method, Object(call).input), accepted) },
  };
}
