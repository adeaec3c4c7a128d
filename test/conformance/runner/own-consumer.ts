import type { ConsumedMessage, Step } from '@seriatim/client';
import { SUBSCRIPTION } from './handlers.ts';
import type { Trial } from './trial.ts';

/** Handles the steps of the trial's subscription in the runner, until the trial ends. */
export function runSteps(trial: Trial, handler: (message: ConsumedMessage, step: Step) => void): void {
  const consumer = trial.cluster.consumer({ topic: trial.topic, subscription: SUBSCRIPTION, steps: true });
  // Without a listener, these events would go to the runner's stderr.
  for (const event of ['connected', 'disconnected', 'partial', 'failed', 'parked'] as const)
    consumer.events.on(event, () => {});
  trial.onEnd(() => consumer.abort());
  consumer.run(handler).catch((error: Error) => trial.fail(`the runner's consumer failed: ${error.message}`));
}
