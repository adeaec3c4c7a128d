/** What the cluster remembers of the relays of a PostgreSQL outbox, and what follows from it. */
import type { OutboxBacklog } from '@seriatim/protocol';

/** Times are milliseconds since 1970, by the clock of the node that got the report. */
export interface RelayRecord {
  readonly id: string;
  /** For people. */
  readonly name: string;
  /** The identity that reported first. The record counts against its limit. */
  readonly owner: string;
  readonly firstAt: number;
  /** The last look at the table. Null: these relays have never reached their database. */
  readonly look: (OutboxBacklog & { readonly at: number }) | null;
  /** The last report of a relay that could not use the database. */
  readonly failure: { readonly at: number; readonly code: string } | null;
}

export const RELAY_TROUBLES = ['no-relay', 'no-database', 'stopped-group', 'slow'] as const;
export type RelayTrouble = (typeof RELAY_TROUBLES)[number];

/** A relay reports at this interval. */
const REPORT_MILLISECONDS = 10_000;
/** A message or a report may be this late. That leaves time for a deploy, or a change of leader. */
export const LATE_MILLISECONDS_MAX = 60_000;
/** An outbox that has reported only briefly, as in a test, is forgotten after a while. */
const BRIEF_MILLISECONDS = 10 * 60_000;
const BRIEF_KEPT_MILLISECONDS = 60 * 60_000;

/** A time far in the future comes from a wrong clock, and must not silence the alert until then. */
const since = (time: number, now: number): number => Math.abs(now - time);

/** For how long no relay has looked at the table. */
export const silenceOf = ({ look, firstAt }: RelayRecord, now: number): number =>
  since(look?.at ?? firstAt, now);

const isFailing = ({ failure }: RelayRecord, now: number): boolean =>
  failure !== null && since(failure.at, now) <= 3 * REPORT_MILLISECONDS;

/** Why the outbox's messages are late. Null: they are not. */
export function troubleOf(record: RelayRecord, now: number): RelayTrouble | null {
  const { oldestMs = 0, stops = [] } = record.look ?? {};
  const isSilent = silenceOf(record, now) > REPORT_MILLISECONDS + LATE_MILLISECONDS_MAX;
  if (!isSilent && stops.some(({ waitedMs }) => waitedMs > LATE_MILLISECONDS_MAX)) return 'stopped-group';
  if (!isSilent && oldestMs <= LATE_MILLISECONDS_MAX) return null;
  if (isFailing(record, now)) return 'no-database';
  return isSilent ? 'no-relay' : 'slow';
}

/** The records that count at this time. The next report removes the others. */
export const keptRelays = (records: Iterable<RelayRecord>, now: number): RelayRecord[] =>
  [...records].filter((record) => {
    const { look, firstAt } = record;
    if (look === null) return isFailing(record, now);
    return since(firstAt, look.at) >= BRIEF_MILLISECONDS || since(look.at, now) <= BRIEF_KEPT_MILLISECONDS;
  });
