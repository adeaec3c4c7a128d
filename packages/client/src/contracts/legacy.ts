/**
 * Names of an earlier release, which keep working. An option's old name wins against its long name,
 * which might come from a copy of a result. A short name with a unit wins against both.
 */
import type { EventEmitter } from 'node:events';
import type { MessageContent } from '@seriatim/protocol';

/** @deprecated Use `LeaseToken`. */
export type HoldToken = Readonly<Record<'epoch' | 'counter', number>>;

/** @deprecated Use `LeaseLostEvent`. */
export interface HoldLostEvent extends LegacyRouteEpoch {
  readonly topic: string;
  readonly partition: number;
  readonly group: string;
  readonly code: string;
}

export interface LegacyEvents {
  /** @deprecated Use `leaseLost`. The codes of this event begin with HOLD instead of LEASE. */
  holdLost: [HoldLostEvent];
}

export interface LegacyRouteEpoch {
  /** @deprecated Use `routeEpoch`. */
  readonly life: number;
}

export interface LegacyLease {
  /** @deprecated Use `leaseMilliseconds`. */
  readonly holdMilliseconds: number;
}

export interface LegacyLeaseOption {
  /** @deprecated Use `lease`. */
  readonly holdMilliseconds?: number | undefined;
}

export interface LegacyRetentionOption {
  /** @deprecated Use `retention`. */
  readonly retentionMilliseconds?: number | undefined;
}

export interface LegacyProducerOption {
  /** @deprecated Leave it out. It has no effect, because every broker has ordered produce. */
  readonly withoutOrdered?: 'refuse' | 'plain';
}

export interface LegacyContent extends MessageContent {
  /** @deprecated Use `producerTimestamp`. */
  readonly timestamp?: number | undefined;
}

export interface LegacyMessage extends LegacyContent {
  /** @deprecated Use `group`. */
  readonly messageGroup: string;
}

type Given = { readonly [Name in 'group' | 'messageGroup' | 'timestamp' | 'life']?: unknown };

/**
 * The group of a message that a caller passes. Beside `group`, `messageGroup` is a field of the
 * application, unless it was added to a copy of a stored message.
 */
export function groupOf(message: Given): unknown {
  const { group, messageGroup } = message;
  return messageGroup && (!group || message.life !== undefined) ? messageGroup : group;
}

/** The producer's time stamp under its old name. Beside `group`, `timestamp` means another time. */
export function oldTimestampOf(message: Given): number | undefined {
  const { timestamp } = message;
  if (timestamp === undefined || !Number.isSafeInteger(timestamp)) return undefined;
  const group = groupOf(message);
  return group === undefined || group === message.messageGroup ? (timestamp as number) : undefined;
}

/** Adds a field that copies and logs of the result leave out. */
export function withOldField<T extends object, Name extends string, const Value>(
  result: T,
  name: Name,
  value: Value,
): T & Readonly<Record<Name, Value>> {
  return Object.defineProperty(result, name, { value }) as T & Record<Name, Value>;
}

/** Copies leave the old name out. Otherwise it would win against a changed `leaseMilliseconds`. */
export function withHold<T extends { leaseMilliseconds: number }>(result: T): T & LegacyLease {
  return Object.defineProperty(result, 'holdMilliseconds', {
    get: () => result.leaseMilliseconds,
    set: (milliseconds: number) => {
      result.leaseMilliseconds = milliseconds;
    },
  }) as T & LegacyLease;
}

export function withLife<T extends { readonly routeEpoch: number }>(result: T): T & LegacyRouteEpoch {
  return { ...result, life: result.routeEpoch };
}

const oldCode = (code: string): string => code.replace(/^LEASE_/, 'HOLD_');

export function holdLostOf({ topic, partition, group, life, code }: HoldLostEvent): HoldLostEvent {
  return { topic, partition, group, life, code: oldCode(code) };
}

/**
 * A field can hold only one name of a code. So a program that listens to `holdLost`, and not to
 * `leaseLost`, gets the old names.
 */
export function codeFor(events: Pick<EventEmitter, 'listenerCount'>, code: string): string {
  const isOld = events.listenerCount('holdLost') > 0 && events.listenerCount('leaseLost') === 0;
  return isOld ? oldCode(code) : code;
}
