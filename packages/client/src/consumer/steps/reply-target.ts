import { flag, invalidArgument, object } from '../../contracts/arguments.ts';
import type { ConsumedMessage } from '../../contracts/consumed-message.ts';

/** Checks the options of `step.reply`. Throws INVALID_ARGUMENT. */
export function readReplyOptions(
  options: unknown,
  first: ConsumedMessage,
  lastSequence: number,
): { readonly sequence: number; readonly refused: boolean } {
  const given = object(options ?? {}, 'options');
  if (Object.keys(given).some((name) => name !== 'to' && name !== 'refused') || 'sequence' in given)
    throw invalidArgument('options', 'the only options are "to" and "refused"; write { to: message }');
  const { to, refused = false } = given;
  return { sequence: repliedSequence(to, first, lastSequence), refused: flag(refused, 'refused') };
}

function repliedSequence(to: unknown, first: ConsumedMessage, lastSequence: number): number {
  if (to === undefined || to === null) {
    // Any default would give one caller the reply that was meant for another.
    if (first.sequence === lastSequence) return lastSequence;
    throw invalidArgument('to', 'this step has several messages; write reply(value, { to: message })');
  }
  const { group, sequence } = object(to, 'to');
  if (group === first.group && Number.isSafeInteger(sequence) && sequence !== 0) return sequence as number;
  throw invalidArgument('to', 'it is no message of this step');
}
