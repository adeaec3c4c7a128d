import { Buffer } from 'node:buffer';
import type { ErrorCode } from '@seriatim/protocol';
import { CALL_OPTIONS, optionsReader } from '../connection/cluster-client.ts';
import type { CallOptions } from '../connection/cluster-connection.ts';
import type { RequestSender } from '../connection/request-sender.ts';
import { type Checks, callback, optional } from '../contracts/arguments.ts';
import { SeriatimError } from '../contracts/error.ts';
import { nameText } from '../contracts/request-checks.ts';
import { placeOf } from './places.ts';

/** A group and its committed state. */
export interface ListedState<State = Buffer> {
  readonly group: string;
  readonly state: State;
}

/** Options of a list of states. The timeout applies to each page, not to the whole list. */
export interface StateListOptions extends CallOptions {
  /** Only groups whose names begin with this text. The broker still looks at all groups. */
  readonly prefix?: string | undefined;
  /**
   * Called for a group whose state is damaged, or does not fit the schema of a typed list. The list
   * then goes on without that group.
   * @defaultValue the list throws the error, and ends
   */
  readonly onError?: ((error: SeriatimError, group: string) => unknown) | undefined;
}

/** The checks of {@link StateListOptions}. */
export const STATE_LIST_OPTIONS: Checks<StateListOptions> = {
  ...CALL_OPTIONS,
  prefix: optional(nameText),
  onError: optional(callback()),
};

const listOptions = optionsReader<StateListOptions>(STATE_LIST_OPTIONS);

/** Checks the arguments at once, and asks for each page when it is needed. */
export function listStates(
  sender: RequestSender,
  topic: string,
  name: string,
  options: StateListOptions,
): AsyncGenerator<ListedState, void, void> {
  const { prefix = '', onError, ...call } = listOptions(options);
  const request = { ...placeOf(topic, name), prefix, limit: 0 };
  return (async function* () {
    let cursor = '';
    do {
      const page = await sender.call('ListStates', { ...request, cursor }, call);
      for (const { group, state, code } of page.states) {
        if (code === '') {
          yield { group, state: Buffer.from(state) };
          continue;
        }
        const message = `no replica can read the state of group ${JSON.stringify(group)}`;
        const error = new SeriatimError(code as ErrorCode, message, {
          details: { topic: request.topic, group },
        });
        if (onError === undefined) throw error;
        await onError(error, group);
      }
      cursor = page.nextCursor;
    } while (cursor !== '');
  })();
}
