/**
 * The settings of a node: names, meaning, defaults. docs/reference/settings.md lists them; a test
 * keeps both equal.
 */

import * as z from 'zod';
import { NODES_MAX } from '../../meta/membership.ts';
import { NODE_ID_MAX } from '../../meta/model.ts';
import { addressSchema } from '../../net/address.ts';

/**
 * Settings as they are after validation. Addresses are host:port (an IPv6 host in brackets), times
 * milliseconds, sizes bytes.
 */
export interface Settings {
  /**
   * Number of this node in the cluster, from 1 to 999. A node keeps it when it gets an empty disk.
   */
  readonly nodeId: number;
  /** Holds all data of the node; created if it does not exist. */
  readonly dataDirectory: string;
  /** Where the node listens: gRPC, other nodes, health and metrics. */
  readonly listen: { readonly client: string; readonly peer: string; readonly http: string };
  /** Where others reach the node; by default the addresses in `listen`. */
  readonly advertise: { readonly client?: string | undefined; readonly peer?: string | undefined };
  /** The nodes that form a new cluster. A node that is not among them asks them how to join. */
  readonly peers: readonly { readonly id: number; readonly address: string }[];
  /** Nodes with the same label may fail together. The replicas of a partition avoid that. */
  readonly machine?: string | undefined;
  readonly zone?: string | undefined;
  /** Runs this many nodes. The other settings then describe the first one. */
  readonly processes?: number | undefined;
  /** Holds the secret that all nodes share; created if it does not exist. */
  readonly clusterSecretFile?: string | undefined;
  /** Files in PEM format. With them, all ports use TLS and all callers need credentials. */
  readonly tls?:
    | { readonly certificateFile: string; readonly keyFile: string; readonly authorityFile: string }
    | undefined;
  /** Holds a token with all rights. With it, all callers need credentials. */
  readonly adminTokenFile?: string | undefined;
  /** Clients from these networks may use certificates: `10.1.0.0/16,10.2.0.7/32`. */
  readonly clientCertificateNetworks?: string | undefined;
  /** Allows listening beyond loopback without TLS. */
  readonly insecure: boolean;
  /** Names by which HTTP clients may call a node that asks for no credentials: `broker,node-1`. */
  readonly httpHostNames?: string | undefined;
  /** Lets the node start while most other nodes are gone, for a recovery. */
  readonly withoutMajority: boolean;
  /** Counts jumps of the clock, and the time that the node was stopped, as age of messages. */
  readonly trustClock?: boolean | undefined;
  /** Keeps the leaders of a topic spread over the nodes, also while its load is light. */
  readonly spreadLeaders?: boolean | undefined;
  readonly limits: {
    readonly messageBytesMax: number;
    readonly requestBytesMax: number;
    readonly requestMessagesMax: number;
    /** Most bytes of produce requests being handled. Above it, clients get OVERLOADED. */
    readonly requestBytesInFlightMax: number;
    /** Most bytes that clients were sent but have not taken yet. Above it, streams wait. */
    readonly unsentBytesMax: number;
    /**
     * Most connections. Above it, the one that is idle longest is closed, or the new one if none is
     * idle.
     */
    readonly clientConnectionsMax: number;
    readonly httpConnectionsMax: number;
  };
  /** Times of consensus for all shards. They must be the same on all nodes. */
  readonly raft: { readonly electionTimeoutMilliseconds: number; readonly heartbeatMilliseconds: number };
  /** All that the node may keep in memory. Default: its share of the container or the machine. */
  readonly memoryBytesMax?: number | undefined;
  /** Log entries that all shards of the node together keep in memory after they were applied. */
  readonly entryCacheBytesMax: number;
  /** What the node sends from its disk to all new replicas together, until they vote. */
  readonly catchUpBytesPerSecondMax: number;
  /** Time between two looks at what retention may remove. */
  readonly retentionCheckMilliseconds: number;
  /** Timers that all partitions fire together while this node leads them. Others are late. */
  readonly timersPerSecondMax: number;
  /**
   * Free space on the disk of the data directory. Below `produceBytesMin` messages are refused;
   * below `runBytesMin` the node copies no more messages.
   */
  readonly freeSpace: { readonly produceBytesMin: number; readonly runBytesMin: number };
  /** Sizes of a partition's files, and how they are checked for damage while nobody writes them. */
  readonly storage: {
    readonly segmentBytes: number;
    readonly imageAfterBytes: number;
    readonly scrubIntervalMilliseconds: number;
    readonly scrubBytesPerSecondMax: number;
  };
  readonly logLevel: 'trace' | 'debug' | 'info' | 'warn' | 'error';
  /** Longest time from SIGTERM to the end of the process. */
  readonly shutdownMilliseconds: number;
}

const MEBIBYTE: number = 1024 * 1024;
/** An idle node needs about half of this. */
export const MEMORY_BYTES_MIN: number = 128 * MEBIBYTE;

const whole = (min: number, max: number) => {
  const error = `must be a whole number from ${min} to ${max}`;
  const ofType = ({ input }: { input?: unknown }) =>
    typeof input === 'string' ? `${error}, without quotes` : error;
  return z.number({ error: ofType }).int(error).min(min, error).max(max, error);
};
const file = z.string('must name a file').min(1, 'must name a file');
const label = z.string().regex(/^[\w.-]{1,253}$/, 'must be 1 to 253 of the characters A-Z a-z 0-9 . _ -');
const HOST_NAMES = 'must be one text with names such as broker,broker.internal, without ports or wildcards';
const nodeId = whole(1, NODE_ID_MAX);

/** Checks settings and fills in the defaults. */
export const settingsSchema: z.ZodType<Settings> = z.strictObject({
  nodeId,
  dataDirectory: z.string().min(1),
  listen: z
    .strictObject({
      client: addressSchema.default('127.0.0.1:7101'),
      peer: addressSchema.default('127.0.0.1:7201'),
      http: addressSchema.default('127.0.0.1:7301'),
    })
    .prefault({}),
  advertise: z
    .strictObject({ client: addressSchema.optional(), peer: addressSchema.optional() })
    .prefault({}),
  peers: z
    .array(z.strictObject({ id: nodeId, address: addressSchema }))
    .min(1)
    .max(NODES_MAX, `must be at most ${NODES_MAX} nodes`),
  machine: label.optional(),
  zone: label.optional(),
  processes: whole(1, NODES_MAX).optional(),
  clusterSecretFile: z.string().min(1).optional(),
  tls: z.strictObject({ certificateFile: file, keyFile: file, authorityFile: file }).optional(),
  adminTokenFile: file.optional(),
  clientCertificateNetworks: z
    .string()
    .refine(
      (text) => z.array(z.cidrv4().or(z.cidrv6())).safeParse(text.split(',')).success,
      'must be networks such as 10.1.0.0/16,10.2.0.7/32',
    )
    .optional(),
  insecure: z.boolean().default(false),
  httpHostNames: z
    .string(HOST_NAMES)
    .regex(/^[\w.,\s-]*$/, HOST_NAMES)
    .optional(),
  withoutMajority: z.boolean().default(false),
  trustClock: z.boolean().default(false),
  spreadLeaders: z.boolean().default(false),
  limits: z
    .strictObject({
      messageBytesMax: whole(1, 4 * MEBIBYTE).default(MEBIBYTE),
      requestBytesMax: whole(1, 8 * MEBIBYTE).default(4 * MEBIBYTE),
      requestMessagesMax: whole(1, 1_000_000).default(65_536),
      requestBytesInFlightMax: whole(MEBIBYTE, 16_384 * MEBIBYTE).default(256 * MEBIBYTE),
      unsentBytesMax: whole(MEBIBYTE, 16_384 * MEBIBYTE).default(128 * MEBIBYTE),
      clientConnectionsMax: whole(1, 1_000_000).default(4_096),
      httpConnectionsMax: whole(1, 1_000_000).default(2_048),
    })
    .prefault({}),
  raft: z
    .strictObject({
      electionTimeoutMilliseconds: whole(200, 60_000).default(1_000),
      heartbeatMilliseconds: whole(25, 10_000).default(100),
    })
    .prefault({}),
  memoryBytesMax: whole(MEMORY_BYTES_MIN, Number.MAX_SAFE_INTEGER).optional(),
  entryCacheBytesMax: whole(MEBIBYTE, 65_536 * MEBIBYTE).default(128 * MEBIBYTE),
  catchUpBytesPerSecondMax: whole(MEBIBYTE, 65_536 * MEBIBYTE).default(32 * MEBIBYTE),
  retentionCheckMilliseconds: whole(100, 86_400_000).default(10_000),
  timersPerSecondMax: whole(100, 10_000_000).default(20_000),
  freeSpace: z
    .strictObject({
      produceBytesMin: whole(0, Number.MAX_SAFE_INTEGER).default(512 * MEBIBYTE),
      runBytesMin: whole(0, Number.MAX_SAFE_INTEGER).default(128 * MEBIBYTE),
    })
    .prefault({}),
  storage: z
    .strictObject({
      segmentBytes: whole(64 * 1024, 1024 * MEBIBYTE).default(64 * MEBIBYTE),
      imageAfterBytes: whole(64 * 1024, 1024 * MEBIBYTE).default(32 * MEBIBYTE),
      scrubIntervalMilliseconds: whole(1_000, 2_000_000_000).default(604_800_000),
      scrubBytesPerSecondMax: whole(64 * 1024, 1024 * MEBIBYTE).default(8 * MEBIBYTE),
    })
    .prefault({}),
  logLevel: z.enum(['trace', 'debug', 'info', 'warn', 'error']).default('info'),
  shutdownMilliseconds: whole(100, 60_000).default(10_000),
});
