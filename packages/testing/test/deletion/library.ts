/** What the checks of deletion use. A mutant's bundle has its own copy of these classes. */
export { Postpone, RejectMessage } from '@seriatim/client';
export { TestBroker } from '../../src/index.ts';
