/** Runs the state of one typed step, without a consumer. */
import { Buffer } from 'node:buffer';
import type { StandardSchema } from '@seriatim/client';
import { encodeStoredState } from '@seriatim/protocol';
import { OpenStep } from '../../packages/client/src/consumer/steps/open-step.ts';
import { fitting, readValue } from '../../packages/client/src/typed/json-value.ts';
import { StepState } from '../../packages/client/src/typed/state/step-state.ts';

/** Gives the JSON that is stored after the handler. */
export async function afterStep(
  schema: StandardSchema,
  stored: string,
  handler: (state: StepState) => unknown,
): Promise<string> {
  const message = { group: 'ann', sequence: 1, subscription: 'ledger', headers: [] };
  const state = encodeStoredState({ state: Buffer.from(stored), timers: [] });
  const step = new OpenStep({ stored: state, canRefuse: false }, message as never, message as never);
  const output = fitting(await readValue(schema, stored), 'the stored state');
  await handler(new StepState(step, schema, output));
  return Buffer.from(step.sharedState).toString();
}

/** The same schema, but each result is a promise. */
export const asynchronous = (schema: StandardSchema): StandardSchema => ({
  '~standard': { version: 1, validate: async (value) => schema['~standard'].validate(value) },
});
