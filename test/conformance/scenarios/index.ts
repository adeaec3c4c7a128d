import type { Scenario } from '../runner/scenario.ts';
import { ENCODING_SCENARIOS } from './encodings.ts';
import { FAULT_SCENARIOS } from './faults.ts';
import { PRODUCER_SCENARIOS } from './producer.ts';
import { STEP_SCENARIOS } from './steps.ts';
import { TIMER_SCENARIOS } from './timers.ts';
import { WORKER_SCENARIOS } from './worker.ts';

/** The worker's scenarios wait longest, so they begin first. */
export const SCENARIOS: readonly Scenario[] = [
  ...WORKER_SCENARIOS,
  ...ENCODING_SCENARIOS,
  ...STEP_SCENARIOS,
  ...PRODUCER_SCENARIOS,
  ...TIMER_SCENARIOS,
  ...FAULT_SCENARIOS,
];
