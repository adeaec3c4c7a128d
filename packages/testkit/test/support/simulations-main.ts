/** The entry point of the bundle that bundled.ts loads. */
export { simulateConsumers } from '../../src/consumers/consumer-simulation.ts';
export { simulateJobs } from '../../src/jobs/job-simulation.ts';
export { NodeSimulation } from '../../src/nodes/node-simulation.ts';
export { simulateOperations } from '../../src/operations/operation-simulation.ts';
export { simulateProducers } from '../../src/producers/producer-simulation.ts';
export { simulateRetention } from '../../src/retention/retention-simulation.ts';
export { simulate } from '../../src/simulation/simulation.ts';
export { simulateOutbox } from '../../src/steps/outbox-simulation.ts';
export { simulateSteps } from '../../src/steps/step-simulation.ts';
export { simulateBalance } from '../timing/balance.ts';
export { cutOff, frozen, leaderless, oneDiskFull, replaceNodes } from '../timing/pauses.ts';
export { simulateOutage } from '../unfit-node/outage.ts';
