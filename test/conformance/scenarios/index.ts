import type { Scenario } from '../runner/scenario.ts';
import { ADMIN_SCENARIOS } from './admin.ts';
import { BATCH_SCENARIOS } from './batches.ts';
import { CALL_SCENARIOS } from './calls.ts';
import { CODEC_SCENARIOS } from './codecs.ts';
import { CONNECTION_SCENARIOS } from './connection.ts';
import { CREDENTIAL_SCENARIOS } from './credentials.ts';
import { ENCODING_SCENARIOS } from './encodings.ts';
import { FAULT_SCENARIOS } from './faults.ts';
import { HANDLER_SCENARIOS } from './handlers.ts';
import { JOB_SCENARIOS } from './jobs.ts';
import { OPTION_SCENARIOS } from './options.ts';
import { OUTAGE_SCENARIOS } from './outages.ts';
import { PRODUCER_SCENARIOS } from './producer.ts';
import { READING_SCENARIOS } from './reading.ts';
import { SENDING_SCENARIOS } from './sending.ts';
import { STEP_SCENARIOS } from './steps.ts';
import { STRANGER_SCENARIOS } from './strangers.ts';
import { TIMER_SCENARIOS } from './timers.ts';
import { VALUE_SCENARIOS } from './values.ts';
import { WORKER_SCENARIOS } from './worker.ts';

/** The scenarios of jobs and workers wait longest, so they begin first. */
export const SCENARIOS: readonly Scenario[] = [
  ...JOB_SCENARIOS,
  ...WORKER_SCENARIOS,
  ...HANDLER_SCENARIOS,
  ...BATCH_SCENARIOS,
  ...READING_SCENARIOS,
  ...CONNECTION_SCENARIOS,
  ...SENDING_SCENARIOS,
  ...CREDENTIAL_SCENARIOS,
  ...CALL_SCENARIOS,
  ...CODEC_SCENARIOS,
  ...VALUE_SCENARIOS,
  ...ADMIN_SCENARIOS,
  ...OPTION_SCENARIOS,
  ...OUTAGE_SCENARIOS,
  ...STRANGER_SCENARIOS,
  ...ENCODING_SCENARIOS,
  ...STEP_SCENARIOS,
  ...PRODUCER_SCENARIOS,
  ...TIMER_SCENARIOS,
  ...FAULT_SCENARIOS,
];
