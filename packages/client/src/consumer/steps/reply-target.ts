import { invalidArgument, object } from '../../contracts/arguments.ts';
import type { ConsumedMessage } from '../../contracts/consumed-message.ts';

/** Gives the sequence that the options of `step.reply` name. Throws INVALID_ARGUMENT. */
export function repliedSequence(options: unknown, first: ConsumedMessage, lastSequence: number): number {
  const given = object(options ?? {}, 'options');
  const { to } = given;
  if (to === undefined || to === null) {
    if (Object.keys(given).some((name) => name !== 'to') || 'sequence' in given)
      throw invalidArgument('options', 'the only option is "to"; write { to: message }');
    // Any default would give one caller the reply that was meant for another.
    if (first.sequence === lastSequence) return lastSequence;
    throw invalidArgument('to', 'this step has several messages; write reply(value, { to: message })');
  }
  const { group, sequence } = object(to, 'to');
  if (group === first.group && Number.isSafeInteger(sequence) && sequence !== 0) return sequence as number;
  throw invalidArgument('to', 'it is no message of this step');
}
