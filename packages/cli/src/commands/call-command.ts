import { Buffer, isUtf8 } from 'node:buffer';
import { randomUUID } from 'node:crypto';
import { CallError, Cluster, SeriatimError } from '@seriatim/client';
import { lastingClusterOf } from '../options/clients.ts';
import { ExitError, type TopicOptions } from '../options/usage.ts';
import { errorText } from '../output/error-text.ts';
import { type Terminal, write, writeJson } from '../output/terminal.ts';
import { commandText, quoted, safe } from '../output/text.ts';

/** Options of `call`. */
export interface CallCommandOptions extends TopicOptions {
  readonly subscription: string;
  readonly group: string;
  readonly value: string;
  readonly key?: string;
  readonly id?: string;
}

const NEWLINE = Buffer.from('\n');
const EXIT_FAILED = 1;
const EXIT_NO_REPLY_YET = 3;
const EXIT_NO_REPLY_EVER = 4;
const EXIT_REFUSED = 5;
/** After these codes, no further wait can bring a reply. */
const FINAL_CODES: ReadonlySet<string> = new Set(['NO_REPLY', 'UNKNOWN_SUBSCRIPTION', 'UNKNOWN_TOPIC']);

/** `call`. It prints the reply and a line break, or one line of JSON. A refusal then fails. */
export async function call(terminal: Terminal, options: CallCommandOptions): Promise<void> {
  // With an id of its own, the command can say how to repeat it.
  const { topic, subscription, group, value, key, id = randomUUID(), timeout } = options;
  const cluster = new Cluster(lastingClusterOf(options));
  const producer = cluster.producer({ timeout });
  const stop = new AbortController();
  const stopListening = terminal.onInterrupt?.(() => stop.abort());
  let reply: Buffer;
  try {
    reply = await producer.call(topic, subscription, { group, value, key }, { id, signal: stop.signal });
  } catch (error) {
    if (error instanceof CallError && error.code === 'REFUSED') {
      await print(terminal, options, { id, code: error.code }, error.details['reply'] as Buffer);
    } else if (options.json && error instanceof CallError) {
      const { code, message, stored, receipt, reason, stepOutcome } = error;
      const further = code === 'NO_REPLY' || isCancelled(error) ? { stepOutcome } : { reason };
      await writeJson(terminal, { id, stored, receipt, code, message, ...further });
    } else if (options.json && error instanceof SeriatimError && error.code === 'ID_REUSED') {
      const { code, message, details } = error;
      await writeJson(terminal, { id, firstReceipt: details['receipt'], code, message });
    }
    throw explained(error, { ...options, id });
  } finally {
    stopListening?.();
    producer.abort();
    cluster.close();
  }
  await print(terminal, options, { id }, reply);
}

/** False for an interrupt, which has the same code and leaves the message as it is. */
const isCancelled = ({ code, details }: CallError): boolean =>
  code === 'CANCELLED' && details['settled'] === true;

/** `facts` go into the line of JSON. */
async function print(
  terminal: Terminal,
  options: CallCommandOptions,
  facts: object,
  reply: Buffer,
): Promise<void> {
  const content = isUtf8(reply) ? { reply: reply.toString() } : { replyBase64: reply.toString('base64') };
  if (options.json) await writeJson(terminal, { ...facts, ...content });
  else if (terminal.stdout.isTTY !== true) await write(terminal.stdout, Buffer.concat([reply, NEWLINE]));
  else await write(terminal.stdout, `${reply.toString().split('\n').map(safe).join('\n')}\n`);
}

function explained(error: unknown, options: CallCommandOptions & { readonly id: string }): unknown {
  const { topic, subscription, group, id } = options;
  const repeat = `repeat the command with --id${id.startsWith('-') ? '=' : ' '}${quoted(id)}`;
  if (error instanceof CallError) {
    const reason = error.reason === undefined ? '' : `\nReason: ${safe(error.reason)}`;
    const text = `error: ${error.code}: ${error.message}${reason}`;
    if (error.code === 'REFUSED') return new ExitError(text, EXIT_REFUSED);
    if (FINAL_CODES.has(error.code) || isCancelled(error)) return new ExitError(text, EXIT_NO_REPLY_EVER);
    const explain = commandText('group explain', [topic, subscription, group]);
    return new ExitError(
      `${text}\nTo wait again, ${repeat}\nTo see the group: ${explain}`,
      EXIT_NO_REPLY_YET,
    );
  }
  if (!(error instanceof SeriatimError) || error.outcome !== 'unknown') return error;
  return new ExitError(
    `${errorText(error, false)}\nThe message may be stored. To store it once, ${repeat}`,
    EXIT_FAILED,
  );
}
