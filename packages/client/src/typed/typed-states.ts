import type { ListedState, StateListOptions } from '../admin/state-list.ts';
import { SeriatimError } from '../contracts/error.ts';
import { describeIssues, readValue } from './json-value.ts';
import type { StandardSchema } from './standard-schema.ts';

/** Options of `TypedTopic.states`. */
export interface TypedStateListOptions<State = unknown> extends StateListOptions {
  /**
   * The schema of a group's state.
   * @defaultValue any JSON
   */
  readonly schema?: StandardSchema<unknown, State> | undefined;
}

/** Reads each state with the schema. It never leaves a state out without an error. */
export async function* typedStates<State>(
  states: AsyncIterable<ListedState>,
  topic: string,
  schema: StandardSchema<unknown, State>,
  onError: StateListOptions['onError'],
): AsyncGenerator<ListedState<State>, void, void> {
  for await (const { group, state } of states) {
    const result = await readValue(schema, state);
    if (result.issues === undefined) {
      yield { group, state: result.value };
      continue;
    }
    const { issues } = result;
    const message = describeIssues(issues, `the state of group ${JSON.stringify(group)}`);
    const error = new SeriatimError('INVALID_MESSAGE', message, { details: { topic, group, issues } });
    if (onError === undefined) throw error;
    await onError(error, group);
  }
}
