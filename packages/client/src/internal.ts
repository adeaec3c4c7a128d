/** `@seriatim/client/internal`: for the other packages of this repository. It is not public. */

export { describeNodes } from './connection/node-discovery.ts';
export { deliveriesOf, type Embedded, embed, trustSuspects } from './consumer/consumer.ts';
export type { DeliveredMessage } from './consumer/delivery.ts';
export { throwIfError } from './consumer/returned-error.ts';
export type { OpenStep } from './consumer/steps/open-step.ts';
export { StepChain } from './consumer/steps/step-chain.ts';
export * as argumentChecks from './contracts/arguments.ts';
export { toSeriatimError, UnreachableError } from './contracts/error.ts';
export { untimed } from './contracts/handler-waits.ts';
export { groupProblem, type MessageInput, readMessages } from './contracts/message-input.ts';
export type {
  BrokerConnection,
  BrokerTransport,
  ClientClock,
  ConsumeCall,
  ConsumeListener,
  IncomingStream,
  TimerKind,
} from './contracts/ports.ts';
export { reasonOf } from './contracts/reason.ts';
export { emitWarning } from './contracts/standard-error.ts';
export { guardSends } from './producer/guarded-sends.ts';
export { pinSequence } from './producer/pinned-sequence.ts';
export { RecentMap } from './runtime/recent-map.ts';
export { parseTree } from './typed/state/json-tree.ts';
export { mergeState } from './typed/state/merge.ts';
export { deliveredOf, storedValueOf, subscriptionOf } from './typed/typed-consumer.ts';
