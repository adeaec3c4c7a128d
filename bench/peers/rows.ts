/** The rows of the table, and their loads. */
import type { CallersLoad, Load } from './clients/commands.ts';

/** Kafka is last, so that its busy compilers and its heartbeats do not disturb the light loads. */
export const PEERS = ['NATS', 'Kafka'] as const;
export type Peer = (typeof PEERS)[number];

/** Rows of one kind run the same code, so they share a warm-up. */
export type Kind = 'light' | 'busy' | 'bulk' | 'json' | 'consume';

export interface Row {
  /** For `--rows`. */
  readonly name: string;
  readonly title: string;
  readonly kind: Kind;
  readonly load: Load;
  /** The faster peer for this load. */
  readonly peer: Peer;
  /** The row gets a new topic, which has the row's load and then {@link HEAVY_LOAD} first. */
  readonly followsLoad?: boolean;
}

/** The size of a message, unless a row names another one. */
export const MESSAGE_BYTES = 200;
export const PARTITIONS = 8;
export const KNOWN_GROUPS = 10_000;
const BULK_MESSAGES_PER_CALL = 250;

/** Enough to make a topic spread its leaders over the nodes, if it is repeated. */
export const HEAVY_LOAD: CallersLoad = {
  type: 'callers',
  callers: 16,
  messagesPerCall: BULK_MESSAGES_PER_CALL,
  groups: 'known',
  bytes: 2048,
  seconds: 2,
};
/** The measurement ends this long after the heavy load. */
export const AFTER_LOAD_SECONDS = 10;

function callers(count: number, groups: CallersLoad['groups'], seconds = 1): Row {
  return {
    name: `${count}-${groups}`,
    title: `${count} ${count === 1 ? 'caller' : 'callers'}, ${groups} groups`,
    kind: count > 16 ? 'busy' : 'light',
    load: { type: 'callers', callers: count, messagesPerCall: 1, groups, bytes: MESSAGE_BYTES, seconds },
    peer: 'NATS',
  };
}

function bulk(name: string, title: string, bytes: number, messagesInFlight: number): Row {
  const calls = {
    callers: messagesInFlight / BULK_MESSAGES_PER_CALL,
    messagesPerCall: BULK_MESSAGES_PER_CALL,
  };
  const load: Load = { type: 'callers', ...calls, groups: 'known', bytes, seconds: 2.5 };
  return { name, title, kind: 'bulk', load, peer: 'Kafka' };
}

export const ROWS: readonly Row[] = [
  callers(1, 'new'),
  callers(1, 'known'),
  callers(16, 'new'),
  callers(16, 'known'),
  {
    name: 'p99',
    title: 'p99 at 500 messages/s, in ms',
    kind: 'light',
    load: { type: 'rate', perSecond: 500, bytes: 100, seconds: 4 },
    peer: 'NATS',
  },
  {
    ...callers(16, 'known', 2),
    name: 'after-load',
    title: '16 callers, 8 to 10 s after a heavy load',
    followsLoad: true,
  },
  callers(256, 'known'),
  bulk('bulk-100', 'bulk, 100 B', 100, 32_000),
  bulk('bulk-1k', 'bulk, 1 KiB', 1024, 16_000),
  { ...bulk('json', 'bulk, JSON', MESSAGE_BYTES, 32_000), kind: 'json' },
  {
    name: 'run',
    title: '`run()`, empty handler, new groups',
    kind: 'consume',
    load: { type: 'consume' },
    peer: 'NATS',
  },
];

/** The rows that warm up their kind. The others make too few calls for a compiler to notice. */
export const WARM_UP_ROWS: readonly Row[] = ROWS.filter(
  ({ load, followsLoad }) =>
    !followsLoad && (load.type === 'consume' || (load.type === 'callers' && load.callers > 1)),
);
