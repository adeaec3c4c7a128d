// For users of the SDK.

export * from './consume-event-codes.ts';
export * from './errors.ts';
export * from './generated/api.ts';
export * from './limits.ts';
export * from './settings.ts';
export * from './steps.ts';
export * from './timers.ts';

// For the other packages of this repository: the services, their errors, and the codecs of the hot
// paths.

export * from './consume-request-codec.ts';
export * from './credentials.ts';
export * from './generated/codecs.ts';
export * from './grpc-errors.ts';
export * from './json-codec.ts';
export * from './late-retry.ts';
export * from './message-codec.ts';
export { bytesField, messageField, type StoredMessages } from './message-fields.ts';
export * from './message-id.ts';
export * from './message-layout.ts';
export type { Decoded } from './method-definition.ts';
export { postponeKind, postpones, postponesKeepingFailures, postponesWhole } from './postpone-kinds.ts';
export * from './produce-stream-codec.ts';
export { parsePosition, positionText, type ReadPosition } from './read-position.ts';
export { countRetries } from './retry-runs.ts';
export * from './sequence-gap.ts';
export * from './server-handlers.ts';
export * from './setting-names.ts';
export { strictDecoder } from './strict-decode.ts';
export { SUSPECT_ROOM } from './suspect-room.ts';
export * from './timer-headers.ts';
export * from './walker/message-walker.ts';
export * from './wire.ts';
