/** Names of an earlier release, which keep working. */
import { CONSUME_EVENT_KIND_LEASE_LOST, type Message, REQUEST_TYPES } from './generated/api.ts';

/** @deprecated Use `CONSUME_EVENT_KIND_LEASE_LOST`. */
export const CONSUME_EVENT_KIND_HOLD_LOST: 2 = CONSUME_EVENT_KIND_LEASE_LOST;

/** @deprecated Use `keyof typeof REQUEST_TYPES`. */
export type RequestType = keyof typeof REQUEST_TYPES;

/** @deprecated Use `Object.values(REQUEST_TYPES)`. */
export const SUPPORTED_REQUEST_TYPES: readonly number[] = Object.values(REQUEST_TYPES);

/** @deprecated Use {@link Message}. */
export type ReplacementMessage = Message;
