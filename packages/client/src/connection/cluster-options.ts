import {
  accepting,
  type Check,
  type Checks,
  fields,
  flag,
  hasMethods,
  invalidArgument,
  isTrue,
  list,
  milliseconds,
  nested,
  optional,
  orDigits,
  text,
} from '../contracts/arguments.ts';
import type { BrokerTransport, ClientClock } from '../contracts/ports.ts';
import { type BackoffConfig, DEFAULT_BACKOFF } from '../runtime/backoff.ts';
import type { ClusterConnection } from './cluster-connection.ts';
import type { SecurityOptions, TlsFiles } from './credentials.ts';

/** How to reach a cluster. */
export interface ClusterOptions extends SecurityOptions {
  /**
   * Addresses (host:port) of some nodes, at least one. The client learns the others, and follows
   * the cluster as nodes come and go.
   */
  readonly endpoints: readonly string[];
  /** Pauses before a call is tried again. Default: 20 ms, doubling up to 200 ms. */
  readonly backoff?: BackoffConfig | undefined;
  /**
   * If the first call reaches no node for 3 s, the client writes one line to stderr. True turns
   * this line off. Default: false.
   */
  readonly quiet?: boolean | undefined;
  /** For simulations. Default: gRPC. */
  readonly transport?: BrokerTransport | undefined;
  /** For simulations. Default: the system's clock. */
  readonly clock?: ClientClock | undefined;
}

const addresses = list(
  accepting<string>('host:port', (value) => typeof value === 'string' && /^.+:\d{1,5}$/.test(value)),
);

const pause = optional(orDigits(milliseconds()));
const backoff = nested<Partial<BackoffConfig>>({ firstMilliseconds: pause, maxMilliseconds: pause });

const tlsFiles = nested<TlsFiles>({
  authorityFile: optional(text),
  certificateFile: optional(text),
  keyFile: optional(text),
});

/** For clients whose options include those of a cluster. */
export const CLUSTER_CHECKS: Checks<ClusterOptions> = {
  endpoints: (value, field) => {
    const endpoints = addresses(value, field);
    if (endpoints.length > 0) return endpoints;
    throw invalidArgument(field, 'none given; at least one host:port is needed');
  },
  backoff: optional((value, field) => ({ ...DEFAULT_BACKOFF, ...backoff(value, field) })),
  quiet: optional(flag),
  transport: optional(accepting('a transport', (value) => hasMethods(value, 'connect'))),
  clock: optional(accepting('a clock', (value) => hasMethods(value, 'now', 'random', 'schedule', 'soon'))),
  token: optional(text),
  tls: optional((value, field) => value !== false && (isTrue(value) || tlsFiles(value, field))),
};

/** Accepts a cluster of another copy of this library too. */
export const sharedCluster: Check<ClusterConnection> = accepting('a Cluster', (value) =>
  hasMethods(value, 'retrying'),
);

export const CLUSTER_OPTIONS: Check<ClusterOptions> = fields(CLUSTER_CHECKS);
