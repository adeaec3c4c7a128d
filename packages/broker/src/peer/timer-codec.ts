/** Encodes timers and their changes for other nodes, and for an outbox. */
import type { RunTimers } from '../contracts/cluster.ts';
import type { FiredAt, Timer, TimerOrigin, WantedChange } from '../contracts/timers.ts';
import { bytes, type Field, flag, list, nullable, record, text, varint } from './codec.ts';

type Changes = Omit<RunTimers, 'byLeader'>;

const NONE = 0;
const PLAIN = 1;
/** Since feature level 9. */
const DETAILED = 2;

function optional<Value>(field: Field<Value>): Field<Value | undefined> {
  const orNull = nullable(field);
  return {
    write: (writer, value) => orNull.write(writer, value ?? null),
    read: (reader) => orNull.read(reader) ?? undefined,
  };
}

const ORIGIN = optional(
  record<TimerOrigin>({
    subscription: varint,
    generation: varint,
    first: varint,
    last: varint,
    inOrder: flag,
  }),
);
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

/** The form of feature level 8. A run's checksum covers it, so a retry matches at every level. */
export const PLAIN_RUN_TIMERS: Field<Changes | null> = nullable(plain);

/** u8 form, then the changes. It uses the plain form if that has all their fields. */
export const RUN_TIMERS: Field<Changes | null> = {
  write(writer, timers) {
    const isDetailed = timers?.changes.some(({ origin, place }) => origin !== undefined || Boolean(place));
    if (timers === null) writer.u8(NONE);
    else if (isDetailed) detailed.write(writer.u8(DETAILED), timers);
    else plain.write(writer.u8(PLAIN), timers);
  },
  read(reader) {
    const form = reader.u8();
    if (form === NONE) return null;
    return form === DETAILED ? detailed.read(reader) : plain.read(reader);
  },
};

export const TIMER_LIST: Field<readonly Timer[]> = list(
  record<Timer>({
    name: text,
    due: varint,
    message: { write: (writer, message) => writer.delimited(message), read: bytes.read },
    origin: ORIGIN,
    fired: optional(record<FiredAt>({ sequence: varint, offset: varint })),
  }),
);
