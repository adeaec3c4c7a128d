import { DEFAULT_LIMITS, type ProduceLimits } from '@seriatim/protocol';
import {
  CLUSTER_CHECKS,
  type ClusterConnection,
  type ClusterOptions,
  sharedCluster,
} from '../connection/cluster-connection.ts';
import {
  accepting,
  type Checks,
  choice,
  duration,
  fields,
  flag,
  invalidArgument,
  optional,
  options,
  orDigits,
  type WithDurations,
  wholeNumber,
} from '../contracts/arguments.ts';

/** Limits of a producer. Times are in milliseconds. */
export interface ProducerConfig {
  /**
   * Time for a call to be settled, retries included.
   * @defaultValue 30,000
   */
  readonly timeout: number;
  /**
   * Use a producer id and sequences, so that no retry stores a message twice. With false, the
   * producer does not retry after an unknown outcome, even if the send has an id.
   * @defaultValue true
   */
  readonly idempotent: boolean;
  /**
   * 1 to 256 bytes of UTF-8, or null. A named producer continues where the previous one with that
   * name stopped, and fences that one: see {@link OrderedProducer.positions}.
   *
   * A group remembers its last 256 named producers. If other names push this one out, its sends to
   * the group fail with WRITER_UNKNOWN.
   * @defaultValue null
   */
  readonly producerName: string | null;
  /**
   * The producer retries a message whose outcome is unknown for at most half of this time. It need
   * not match the topic's setting: no retry stores a message twice.
   * @defaultValue 86,400,000, which is 24 hours
   */
  readonly groupTtl: number;
  /**
   * How long single messages are collected, unless one of the next two limits is reached first. 0:
   * until the end of the event loop's turn. Longer times make larger batches at low rates.
   * @defaultValue 0
   */
  readonly linger: number;
  /**
   * Maximum number of collected messages.
   * @defaultValue 8,192
   */
  readonly lingerMessagesMax: number;
  /**
   * The same limit in bytes, approximately.
   * @defaultValue 262,144
   */
  readonly lingerBytesMax: number;
  /**
   * A request is sent when it has about this many bytes of messages, or when nothing more is ready.
   * Keep it well below the brokers' `requestBytesMax`.
   *
   * If a proxy limits the size of requests, stay below its limit too. If the proxy keeps dropping a
   * group's messages after their sends have timed out, the producer halts the group.
   * @defaultValue 524,288
   */
  readonly requestBytesTarget: number;
  /**
   * Maximum number of messages in one request.
   * @defaultValue 16,384
   */
  readonly requestMessagesMax: number;
  /**
   * Maximum number of requests in flight to one node.
   * @defaultValue 4
   */
  readonly requestsPerNodeMax: number;
  /**
   * Maximum bytes of requests in flight to all nodes.
   * @defaultValue 8,388,608
   */
  readonly inFlightBytesMax: number;
  /**
   * Timeout of one attempt. After it the run is sent again with twice the time, perhaps to another
   * node. A request of more than 512 KiB gets more time, in proportion.
   * @defaultValue 10,000
   */
  readonly attemptTimeout: number;
  /**
   * Number of groups that the producer remembers. Above it, the producer takes a new identity and
   * forgets the groups without pending messages. Halted groups stay, and do not count. The same
   * holds for a day for a group whose failed message can still arrive. Below this number, the
   * producer looks for idle groups to forget every 10 minutes.
   * @defaultValue 1,000,000
   */
  readonly lanesMax: number;
  /**
   * Maximum number of messages in accepted calls that are not settled.
   * @defaultValue 1,000,000
   */
  readonly pendingMessagesMax: number;
  /**
   * The same limit in bytes, approximately.
   * @defaultValue 67,108,864
   */
  readonly pendingBytesMax: number;
  /**
   * What happens to a call above the last two limits: it waits, or fails with BUFFER_FULL. Waiting
   * calls keep their order. Above the next two limits, a call always fails with BUFFER_FULL.
   * @defaultValue `wait`
   */
  readonly whenFull: 'wait' | 'refuse';
  /**
   * Maximum number of messages in waiting calls.
   * @defaultValue 1,000,000
   */
  readonly waitingMessagesMax: number;
  /**
   * The same limit in bytes, approximately.
   * @defaultValue 67,108,864
   */
  readonly waitingBytesMax: number;
  /**
   * The brokers' limit of a message. The producer checks it first, so that a mistake costs no round
   * trip.
   * @defaultValue 1,048,576
   */
  readonly messageBytesMax: number;
  /**
   * The brokers' limit of a group's name, in bytes of UTF-8.
   * @defaultValue 256
   */
  readonly groupBytesMax: number;
}

/** The limits of a producer that differ from `DEFAULT_PRODUCER_CONFIG`. */
export interface ProducerSettings
  extends WithDurations<ProducerConfig, 'timeout' | 'groupTtl' | 'linger' | 'attemptTimeout'> {}

/** The defaults. */
export const DEFAULT_PRODUCER_CONFIG: ProducerConfig = Object.freeze({
  timeout: 30_000,
  idempotent: true,
  producerName: null,
  groupTtl: 24 * 60 * 60 * 1000,
  linger: 0,
  lingerMessagesMax: 8_192,
  lingerBytesMax: 256 * 1024,
  requestBytesTarget: 512 * 1024,
  requestMessagesMax: 16_384,
  requestsPerNodeMax: 4,
  inFlightBytesMax: 8 * 1024 * 1024,
  attemptTimeout: 10_000,
  lanesMax: 1_000_000,
  pendingMessagesMax: 1_000_000,
  pendingBytesMax: 64 * 1024 * 1024,
  whenFull: 'wait',
  waitingMessagesMax: 1_000_000,
  waitingBytesMax: 64 * 1024 * 1024,
  messageBytesMax: DEFAULT_LIMITS.messageBytesMax,
  groupBytesMax: DEFAULT_LIMITS.groupBytesMax,
} satisfies ProducerConfig & Partial<ProduceLimits>);

const count = optional(orDigits(wholeNumber(1)));
const time = optional(duration(wholeNumber(1)));
const CONFIG_CHECKS = {
  ...Object.fromEntries(Object.keys(DEFAULT_PRODUCER_CONFIG).map((name) => [name, count])),
  timeout: time,
  groupTtl: time,
  attemptTimeout: time,
  linger: optional(duration(wholeNumber(0))),
  idempotent: optional(flag),
  whenFull: optional(choice('wait', 'refuse')),
  producerName: optional(
    accepting('a name', (name) => typeof name === 'string' && name !== '' && name.isWellFormed()),
  ),
} as Checks<Partial<ProducerConfig>>;

/** The cluster connection checks these. */
const CONNECTION_CHECKS = Object.fromEntries(
  Object.keys(CLUSTER_CHECKS).map((name) => [name, (value: unknown) => value]),
) as unknown as Checks<ClusterOptions>;

type Shared = { readonly cluster?: ClusterConnection | undefined };
const configOptions = options<Partial<ProducerConfig>>(CONFIG_CHECKS);
const producerOptions = fields<Partial<ProducerConfig> & ClusterOptions & Shared>({
  ...CONFIG_CHECKS,
  ...CONNECTION_CHECKS,
  cluster: optional(sharedCluster),
});

/** Combines limits with the defaults. Throws INVALID_ARGUMENT with the name of an invalid one. */
export function producerConfigOf(given: unknown): ProducerConfig {
  const config = { ...DEFAULT_PRODUCER_CONFIG, ...configOptions(given, 'options') };
  if (config.producerName !== null && !config.idempotent) {
    throw invalidArgument('producerName', 'it needs an idempotent producer');
  }
  return Object.freeze(config);
}

/** Splits a producer's options into its limits and its way to the cluster. */
export function producerOptionsOf(
  given: unknown,
): Shared & { readonly config: ProducerConfig; readonly connection: ClusterOptions } {
  const { cluster, ...rest } = producerOptions(given, 'options');
  const unused = Object.keys(rest).find((name) => name in CONNECTION_CHECKS);
  if (cluster !== undefined && unused !== undefined)
    throw invalidArgument(unused, 'a shared cluster has its own; pass it to new Cluster()');
  const part = (checks: object): unknown =>
    Object.fromEntries(Object.entries(rest).filter(([name]) => name in checks));
  return {
    cluster,
    config: producerConfigOf(part(CONFIG_CHECKS)),
    connection: part(CONNECTION_CHECKS) as ClusterOptions,
  };
}
