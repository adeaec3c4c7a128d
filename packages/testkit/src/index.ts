export { checkCalls } from './calls/call-checker.ts';
export type { CallAttempt, CallEffect, CallOutcome, CallRequest, StoredCall } from './calls/call-history.ts';
export { outcomeOfError, outcomeOfReceipt, outcomeOfResponse } from './calls/outcomes.ts';
export { backlog, FairnessLoad, type Mix, placesLate, quietP99 } from './consumers/fairness-load.ts';
export { checkDeploy, type DeployReport, type HandledMessage, type StoredAt } from './deploy-history.ts';
export {
  checkHandled,
  type HandledEntry,
  type HandledReport,
  isLower,
  type Repetition,
} from './handled-history.ts';
export { History, type Receipt, type Verdict } from './history.ts';
export { MixedLoad, type RunWorker, WORK_KINDS } from './mixed-load/mixed-load.ts';
export { SimulatedNetwork } from './simulation/network.ts';
export { PlainDisk, PlainLogStore } from './simulation/plain-log-store.ts';
export { Random } from './simulation/random.ts';
export { Scheduler } from './simulation/scheduler.ts';
export { SimulatedProcess } from './simulation/simulated-process.ts';
