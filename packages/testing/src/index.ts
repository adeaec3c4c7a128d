/**
 * `seriatim/testing`: {@link TestBroker} runs a node in the memory of a test, with a virtual clock
 * and faults.
 *
 * @module seriatim/testing
 */

export type { CallName, FaultOptions } from './faults.ts';
export { type ParkedTestGroup, TestBroker, type TestBrokerOptions } from './test-broker.ts';
