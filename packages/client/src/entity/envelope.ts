/** The JSON of an entity's messages and replies. `docs/build/entities.md` describes it. */
import type { Buffer } from 'node:buffer';
import type { StoredMessage } from '../contracts/record.ts';
import { andThen } from '../typed/eventually.ts';
import { fieldOf, type ParsedValue, parseValue, readValue } from '../typed/json-value.ts';
import { ANY_JSON } from '../typed/schema-check.ts';
import type { SchemaResult, StandardSchema } from '../typed/standard-schema.ts';
import { Refusal } from './refusal.ts';

/** The name of every entity's subscription. */
export const ENTITY_SUBSCRIPTION = 'entity';

/** What a message asks for. */
export interface Envelope {
  /** Nobody waits for the reply to a `send`. */
  readonly type: 'call' | 'send';
  /** Undefined: the message names none. */
  readonly method: string | undefined;
  readonly input: ParsedValue;
}

export interface ReplyEnvelope {
  readonly output?: unknown;
  readonly refusal?: Refusal;
}

/** JavaScript itself calls the excluded names, for example when a program awaits an object. */
export const isMethodName = (name: string): boolean =>
  /^[A-Za-z]\w{0,63}$/.test(name) && name !== 'then' && name !== 'toJSON' && !(name in Object.prototype);

/** Takes any bytes. */
export function envelopeOf({ value, timer }: StoredMessage): Envelope {
  const json = parsedOrNothing(value);
  const { call, send = null } = Object(json.value);
  const method: unknown = send ?? call;
  return {
    type: send === null && timer === undefined ? 'call' : 'send',
    method: typeof method === 'string' ? method : undefined,
    input: fieldOf(json, 'input'),
  };
}

/** The input in the JSON of a call or a send, as a worker will get it. */
export const inputIn = (json: string): ParsedValue => fieldOf(parsedOrNothing(json), 'input');

function parsedOrNothing(json: string | Uint8Array): ParsedValue {
  const parsed = parseValue(json);
  return parsed.issues === undefined ? parsed.value : parsedOrNothing('null');
}

export const refusalJson = ({ code, message }: Refusal): string =>
  JSON.stringify({ refusal: { code, message } });

/** Reads a reply that its step has marked as a refusal. It takes any bytes. */
export function refusalIn(reply: Buffer): Refusal {
  const { refusal } = Object((readValue(ANY_JSON, reply) as { readonly value?: unknown }).value);
  return new Refusal(refusal?.message ?? reply.toString(), { code: refusal?.code });
}

/** The schema of a method's replies. Below feature level 11, a refusal comes without its mark. */
export function replySchema(
  outputSchema: StandardSchema | undefined,
): StandardSchema<unknown, ReplyEnvelope> {
  const wrapped = (result: SchemaResult<unknown>): SchemaResult<ReplyEnvelope> =>
    result.issues === undefined
      ? { value: { output: result.value } }
      : // The reader finds a long number that the schema has refused by its path.
        {
          issues: Array.from(result.issues, ({ message, path = [] }) => ({
            message,
            path: ['output', ...path],
          })),
        };
  return {
    '~standard': {
      version: 1,
      validate(reply) {
        const { output, refusal } = Object(reply);
        if (refusal) return { value: { refusal: new Refusal(refusal.message, { code: refusal.code }) } };
        if (outputSchema === undefined) return { value: {} };
        return andThen(outputSchema['~standard'].validate(output), wrapped);
      },
    },
  };
}
