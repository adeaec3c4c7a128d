/** Which fields a message to send can have. */
import { invalidArgument, unknownOption } from './arguments.ts';
import type { SeriatimError } from './error.ts';
import { meansId } from './send-id.ts';

const CONTENT = ['group', 'value', 'key', 'headers', 'producerTimestamp', 'timers'];
/** What a consumer or a reader adds to a message. A forwarded one still has these. */
const RECEIVED: ReadonlySet<string> = new Set([
  ...['topic', 'partition', 'offset', 'sequence', 'routeEpoch', 'timestamp', 'messageId', 'position'],
  ...['timer', 'attempt', 'token', 'signal', 'settled'],
  ...['ack', 'ackAndWait', 'nack', 'reject', 'postpone', 'extend'],
]);
const SEND_OPTIONS = ['expectedSequence', 'independent', 'timeout', 'signal'];
const TIMES = ['delay', 'after', 'at', 'timer'];

/** Throws INVALID_ARGUMENT for a field that a send would ignore. */
export function checkMessageFields(message: Readonly<Record<string, unknown>>): void {
  for (const name in message) {
    // Most messages have only these two, and a comparison is faster than a search.
    if (name === 'group' || name === 'value' || CONTENT.includes(name)) continue;
    if (!(RECEIVED.has(name) && 'routeEpoch' in message)) throw unknownField(name);
  }
}

function unknownField(name: string): SeriatimError {
  const refusal = (advice: string): SeriatimError =>
    invalidArgument(name, `a message has no such field; ${advice}`);
  if (meansId(name)) return refusal('to store a repeat only once, write send(topic, message, { id })');
  if (SEND_OPTIONS.includes(name)) return refusal(`write send(topic, message, { ${name} })`);
  if (TIMES.includes(name)) return refusal('to send a message later, use schedule() or "timers"');
  return unknownOption(name, CONTENT);
}
