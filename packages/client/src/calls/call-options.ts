/** The arguments of `call` and `reply`, and their checks. */
import {
  abortSignal,
  type Check,
  type Duration,
  duration,
  invalidArgument,
  milliseconds,
  nested,
  object,
  optional,
  text,
  wholeNumber,
} from '../contracts/arguments.ts';
import { readIndependent } from '../contracts/independent.ts';
import { unreadable } from '../contracts/message-input.ts';
import { meansId, type SendId, sendId } from '../contracts/send-id.ts';
import type { CallReceipt } from './call-error.ts';
import { SharedSignal } from './shared-signal.ts';

/** Limits of a wait for a reply. */
export interface ReplyOptions {
  /**
   * From the call to its reply, retries included. If no node answers, the wait ends up to 0.5 s
   * later.
   * @defaultValue the producer's, which is 30 s
   */
  readonly timeout?: Duration | undefined;
  /**
   * Ends the wait. A message that is stored is still handled.
   * @defaultValue none
   */
  readonly signal?: AbortSignal | undefined;
}

/** Options of `call`. */
export interface MessageCallOptions extends ReplyOptions {
  /**
   * A repeat with this id stores nothing, and gets the first reply. With another value, it fails
   * with ID_REUSED. To get the first reply then, pass the error's `details.receipt` to `reply`.
   *
   * The topic remembers the id for its `idWindow`, and at least until the message's step has run.
   * After the step, it keeps the id for about half of `idWindow`, or longer. If you delete the
   * group, a repeat still stores nothing, and fails with NO_REPLY. If retention removes the message,
   * the id can expire although no step has run.
   * @defaultValue a new id
   */
  readonly id?: SendId;
  /**
   * True: the call has no order with other pending calls and sends. If its send fails, it fails
   * alone. It also works while its group is halted.
   *
   * False: the call keeps its order among this producer's sends to the group, and fails with an
   * earlier one. It never halts the group itself.
   * @defaultValue true
   */
  readonly independent?: boolean | undefined;
}

/** The options that a method has besides those of {@link ReplyOptions}. */
export type FurtherOption = 'id' | 'independent' | 'schema';

/** The options after their checks. A typed topic checks `schema`. */
export interface CheckedOptions {
  readonly timeoutMilliseconds: number | undefined;
  readonly signal: SharedSignal | undefined;
  readonly id: string | undefined;
  readonly independent: boolean;
  readonly schema: unknown;
}

const OPTION_NAMES: readonly string[] = ['timeout', 'signal'];
const optionalTimeout = optional(duration(milliseconds(Number.NEGATIVE_INFINITY)));
const optionalSignal = optional(abortSignal);

/** An unknown option is refused: with a misspelt `id`, each repeat would take effect. */
export function readCallOptions(given: unknown, further: readonly FurtherOption[]): CheckedOptions {
  try {
    const options = object(given ?? {}, 'options');
    if ('~standard' in options) throw invalidArgument('options', 'it is a schema; write { schema }');
    for (const name of Object.keys(options)) {
      if (OPTION_NAMES.includes(name) || further.includes(name as FurtherOption)) continue;
      const names = [...further, ...OPTION_NAMES].join(', ');
      const advice = further.includes('id') && meansId(name) ? 'name it "id"' : `there are ${names}`;
      throw invalidArgument(name, `no such option; ${advice}`);
    }
    const { id, schema } = options;
    const signal = optionalSignal(options['signal'], 'signal');
    return {
      timeoutMilliseconds: optionalTimeout(options['timeout'], 'timeout'),
      signal: signal && SharedSignal.of(signal),
      id: sendId(id, 'id'),
      independent: readIndependent(options, true),
      schema,
    };
  } catch (error) {
    throw unreadable(error, 'options');
  }
}

/** It also takes the receipt of a send, together with the group. */
export const callReceipt: Check<CallReceipt> = nested<CallReceipt>(
  {
    group: text,
    partition: wholeNumber(0, 0xffff_ffff),
    offset: wholeNumber(),
    sequence: wholeNumber(1),
    routeEpoch: (value, field) => wholeNumber()(value ?? 0, field),
  },
  ['duplicate'],
);
