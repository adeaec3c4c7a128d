/** Reads the replies that the callers of a typed topic get. */
import type { Buffer } from 'node:buffer';
import { CallError, type CallReceipt } from '../calls/call-error.ts';
import type { MessageCallOptions, ReplyOptions } from '../calls/call-options.ts';
import type { ReplyReader } from '../calls/caller.ts';
import { reasonOf } from '../contracts/reason.ts';
import { describeIssues, readValue } from './json-value.ts';
import { ANY_JSON, checkSchema } from './schema-check.ts';
import type { SchemaResult, StandardSchema } from './standard-schema.ts';

/** Options of a typed `reply`. */
export interface TypedReplyOptions<Reply> extends ReplyOptions {
  /**
   * The schema of the reply.
   * @defaultValue any JSON
   */
  readonly schema?: StandardSchema<unknown, Reply> | undefined;
}

/** Options of a typed `call`. */
export interface TypedCallOptions<Reply> extends TypedReplyOptions<Reply>, MessageCallOptions {}

/** Checks the option `schema`. Throws INVALID_ARGUMENT. */
export function replyReader<Reply>(given: unknown): ReplyReader<Reply> {
  const schema = (given ?? ANY_JSON) as StandardSchema<unknown, Reply>;
  checkSchema(schema, 'schema');
  return (bytes, receipt) => readReply(schema, bytes, receipt);
}

async function readReply<Reply>(
  schema: StandardSchema<unknown, Reply>,
  reply: Buffer,
  receipt: CallReceipt,
): Promise<Reply> {
  const unfit = { code: 'INVALID_MESSAGE', stepOutcome: 'committed' } as const;
  let result: SchemaResult<Reply>;
  try {
    result = await readValue(schema, reply);
  } catch (cause) {
    const message = `it was handled, but the schema of the reply threw: ${reasonOf(cause)}`;
    throw new CallError({ ...unfit, message, details: { reply }, cause }, receipt);
  }
  const { issues } = result;
  if (issues === undefined) return (result as { value: Reply }).value;
  const message = `it was handled, but ${describeIssues(issues, 'the reply')}`;
  throw new CallError({ ...unfit, message, details: { reply, issues } }, receipt);
}
