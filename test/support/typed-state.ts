/** Runs the state of one typed step, without a consumer. */
import { Buffer } from 'node:buffer';
import type { StandardSchema } from '@seriatim/client';
import { STATE_BYTES_MAX } from '@seriatim/protocol';
import type { OpenStep } from '../../packages/client/src/consumer/steps/open-step.ts';
import { fitting, readValue } from '../../packages/client/src/typed/json-value.ts';
import { StateWarnings } from '../../packages/client/src/typed/state/state-warnings.ts';
import { StepState } from '../../packages/client/src/typed/state/step-state.ts';

/** Gives the JSON that is stored after the handler. */
export async function afterStep(
  schema: StandardSchema,
  stored: string,
  handler: (state: StepState) => unknown,
  warnings = new StateWarnings(),
): Promise<string> {
  let json = stored;
  const set = (state: string): void => {
    if (Buffer.byteLength(state) > STATE_BYTES_MAX) throw new Error('the state is too large');
    json = state;
  };
  const step = { sharedState: Buffer.from(stored), checkOpen() {}, set, amend: set, clear: () => set('') };
  const output = fitting(await readValue(schema, stored), 'the stored state');
  await handler(new StepState(step as unknown as OpenStep, schema, warnings, output));
  return json;
}

/** The same schema, but each result is a promise. */
export const asynchronous = (schema: StandardSchema): StandardSchema => ({
  '~standard': { version: 1, validate: async (value) => schema['~standard'].validate(value) },
});
