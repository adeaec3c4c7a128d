/** Encodes timers and their changes for other nodes, and for an outbox. */
import { DecodeError } from '@seriatim/bytes';
import type { Header, TimerMessage } from '@seriatim/protocol';
import type { RunTimers } from '../contracts/cluster.ts';
import type { FiredAt, Timer, TimerOrigin, WantedChange } from '../contracts/timers.ts';
import { bytes, type Field, flag, list, nullable, record, text, varint } from './codec.ts';

type Changes = Omit<RunTimers, 'byLeader'>;

const NONE = 0;
const PLAIN = 1;
const DETAILED = 2;

const FLAG_IN_ORDER = 1;
const FLAG_SHARED = 2;

function optional<Value>(field: Field<Value>): Field<Value | undefined> {
  const orNull = nullable(field);
  return {
    write: (writer, value) => orNull.write(writer, value ?? null),
    read: (reader) => orNull.read(reader) ?? undefined,
  };
}

const ORIGIN = optional<TimerOrigin>({
  write(writer, { subscription, generation, first, last, inOrder, isShared }) {
    writer.varint(subscription).varint(generation).varint(first).varint(last);
    writer.u8((inOrder ? FLAG_IN_ORDER : 0) | (isShared ? FLAG_SHARED : 0));
  },
  read(reader) {
    const subscription = reader.varint();
    const generation = reader.varint();
    const first = reader.varint();
    const last = reader.varint();
    const flags = reader.u8();
    const origin = { subscription, generation, first, last, inOrder: (flags & FLAG_IN_ORDER) !== 0 };
    return (flags & FLAG_SHARED) === 0 ? origin : { ...origin, isShared: true };
  },
});
const CHANGE = { name: text, cancel: flag, afterMs: varint, atMs: varint, message: nullable(bytes) };
const plain = record<Changes>({
  timersOnly: flag,
  changes: list(record<Omit<WantedChange, 'origin' | 'isOwnOnly' | 'place'>>(CHANGE)),
});
const detailed = record<Changes>({
  timersOnly: flag,
  changes: list(
    record<WantedChange>({ ...CHANGE, origin: ORIGIN, isOwnOnly: optional(flag), place: optional(varint) }),
  ),
});

/** The form that a run's checksum covers. Checksums are stored, so it must not change. */
export const PLAIN_RUN_TIMERS: Field<Changes | null> = nullable(plain);

const hasDetails = ({ changes }: Changes): boolean =>
  changes.some(({ origin, place }) => origin !== undefined || Boolean(place));

/** u8 form, then the changes. It uses the plain form if that has all their fields. */
export const RUN_TIMERS: Field<Changes | null> = {
  write(writer, timers) {
    if (timers === null) writer.u8(NONE);
    else if (hasDetails(timers)) detailed.write(writer.u8(DETAILED), timers);
    else plain.write(writer.u8(PLAIN), timers);
  },
  read(reader) {
    const form = reader.u8();
    if (form === NONE) return null;
    if (form !== DETAILED) return plain.read(reader);
    const timers = detailed.read(reader);
    if (!hasDetails(timers)) throw new DecodeError('timer changes without details are in the detailed form');
    return timers;
  },
};

const ANY_BYTES: Field<Uint8Array> = { write: (writer, value) => writer.delimited(value), read: bytes.read };

export const TIMER_LIST: Field<readonly Timer[]> = list(
  record<Timer>({
    name: text,
    due: varint,
    message: ANY_BYTES,
    origin: ORIGIN,
    fired: optional(record<FiredAt>({ sequence: varint, offset: varint })),
  }),
);

export const TIMER_MESSAGE_LIST: Field<readonly TimerMessage[]> = list(
  record<TimerMessage>({
    name: text,
    dueMs: varint,
    subscription: text,
    key: ANY_BYTES,
    value: ANY_BYTES,
    headers: list(record<Header>({ name: text, value: ANY_BYTES })),
  }),
);
