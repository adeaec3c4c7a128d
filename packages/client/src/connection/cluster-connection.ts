import { type DescribeClusterResponse, type ErrorCode, RefusalError, timeOption } from '@seriatim/protocol';
import {
  accepting,
  type Check,
  type Checks,
  type Duration,
  duration,
  fields,
  flag,
  hasMethods,
  invalidArgument,
  isTrue,
  list,
  milliseconds,
  nested,
  optional,
  text,
  type WithDurations,
} from '../contracts/arguments.ts';
import {
  cancelledBy,
  isRetryable,
  limitDetails,
  replacedCluster,
  SeriatimError,
  toSeriatimError,
  UnreachableError,
} from '../contracts/error.ts';
import type { BrokerConnection, BrokerTransport, ClientClock } from '../contracts/ports.ts';
import { writeLine } from '../contracts/standard-error.ts';
import { Backoff, type BackoffConfig, DEFAULT_BACKOFF } from '../runtime/backoff.ts';
import { systemClock } from '../runtime/system-clock.ts';
import { ClusterIdentity } from './cluster-identity.ts';
import { ClusterView } from './cluster-view.ts';
import type { SecurityOptions, SuppliedSecurity, TlsFiles } from './credentials.ts';
import { grpcTransport } from './grpc-transport.ts';
import { describeLeaders, discoverNodes } from './node-discovery.ts';
import { NodeLink } from './node-link.ts';
import { RefreshRounds } from './refresh-rounds.ts';
import type { TokenSupplier } from './token-supplier.ts';

/**
 * How to reach a cluster.
 *
 * A round trip between the client and a node must take less than 1 s.
 *
 * If `grpc_proxy`, `https_proxy` or `http_proxy` is set, in lower case, the client uses that proxy,
 * except for loopback addresses and the hosts in `no_proxy`. Without `tls`, the proxy can read the
 * token and the messages.
 */
export interface ClusterOptions extends SecurityOptions {
  /**
   * Addresses (host:port) of some nodes, at least one. The client learns the others, and follows
   * the cluster as nodes come and go.
   *
   * Give two or three, so that your program can start while one is down. One DNS name or load
   * balancer is enough too. If a node's advertised address does not work, the client falls back to
   * any node that it can reach, which forwards its requests and streams.
   */
  readonly endpoints: readonly string[];
  /**
   * Pauses before a call is tried again.
   * @defaultValue 20 ms, doubling up to 200 ms
   */
  readonly backoff?: BackoffConfig | undefined;
  /**
   * If the first call reaches no node for 3 s, the client writes one line to stderr. True turns
   * this line off.
   * @defaultValue false
   */
  readonly quiet?: boolean | undefined;
  /**
   * For simulations.
   * @defaultValue gRPC
   * @hidden
   */
  readonly transport?: BrokerTransport | undefined;
  /**
   * For simulations.
   * @defaultValue the system's clock
   * @hidden
   */
  readonly clock?: ClientClock | undefined;
}

/** The constructor also takes a part of a back-off, and durations with a unit. @inline */
type Pauses = { readonly backoff?: WithDurations<BackoffConfig, keyof BackoffConfig> | undefined };

/** {@link ClusterOptions} with a token that can also be a supplier. @inline */
export type ConnectOptions = Omit<ClusterOptions, 'token'> & SuppliedSecurity;

const addresses = list(
  accepting<string>('host:port', (value) => typeof value === 'string' && /^.+:\d{1,5}$/.test(value)),
);

const pause = optional(duration(milliseconds()));
const backoff = nested<Partial<BackoffConfig>>({ first: pause, max: pause });

const tlsFiles = nested<TlsFiles>({
  authorityFile: optional(text),
  certificateFile: optional(text),
  keyFile: optional(text),
});

/** For clients whose options include those of a cluster. */
export const CLUSTER_CHECKS: Checks<ConnectOptions> = {
  endpoints: (value, field) => {
    const endpoints = addresses(value, field);
    if (endpoints.length > 0) return endpoints;
    throw invalidArgument(field, 'none given; at least one host:port is needed');
  },
  backoff: optional((value, field) => ({ ...DEFAULT_BACKOFF, ...backoff(value, field) })),
  quiet: optional(flag),
  transport: optional(accepting('a transport', (value) => hasMethods(value, 'connect'))),
  clock: optional(accepting('a clock', (value) => hasMethods(value, 'now', 'random', 'schedule', 'soon'))),
  token: optional((value, field) =>
    typeof value === 'function' ? (value as TokenSupplier) : text(value, field),
  ),
  tls: optional((value, field) => value !== false && (isTrue(value) || tlsFiles(value, field))),
};

/** Accepts a cluster of another copy of this library too. */
export const sharedCluster: Check<ClusterConnection> = accepting('a Cluster', (value) =>
  hasMethods(value, 'retrying'),
);

const CLUSTER_OPTIONS = fields<ConnectOptions>(CLUSTER_CHECKS);
const timeLimit = optional(
  duration(accepting<number>('a number of milliseconds', (value) => typeof value === 'number')),
);

/** Limits of one call. */
export interface CallOptions {
  /**
   * From the call to its answer, retries included.
   * @defaultValue 30 s
   */
  readonly timeout?: Duration | undefined;
  /**
   * Cancels the call.
   * @defaultValue none
   */
  readonly signal?: AbortSignal | undefined;
}

/** Default of {@link CallOptions.timeout}. */
export const DEFAULT_TIMEOUT_MILLISECONDS = 30_000;
/** Timeout of one attempt. After it the client asks another node. */
const ATTEMPT_TIMEOUT_MILLISECONDS = 10_000;
/**
 * A refusal can name the leader. The client follows this many such hints in a row without a pause.
 * More hints mean that the nodes disagree about the leader, so the client then waits.
 */
const HINTS_IN_A_ROW_MAX = 2;
/** See {@link ClusterOptions.quiet}. */
const NOTICE_MILLISECONDS = 3_000;
/** For this long, the client prefers other nodes to one that could not reach the cluster. */
const UNFIT_MILLISECONDS = 5_000;

/** One attempt of a call. `earlierUnknown` is true if an earlier one might have taken effect. */
export interface Attempt {
  readonly connection: BrokerConnection;
  readonly timeoutMilliseconds: number;
  readonly earlierUnknown: boolean;
}

/** The part of a `Cluster` that all clients use: links to nodes, known leaders, and retries. */
export class ClusterConnection {
  /** @hidden */
  readonly clock: ClientClock;
  /** @hidden */
  readonly view: ClusterView;
  /** @hidden */
  readonly backoff: BackoffConfig;
  /** @hidden */
  readonly identity: ClusterIdentity;
  /** @internal Set if the last {@link refresh} was refused because of the credentials. */
  lockedOut: RefusalError | null = null;
  readonly #transport: BrokerTransport;
  readonly #links = new Map<string, NodeLink>();
  readonly #stopDiscovery: () => void;
  readonly #refreshes: RefreshRounds;
  readonly #closeListeners = new Set<() => void>();
  #turn = 0;
  /**
   * True until the first answer. The endpoints keep their order until then, because the first one
   * decides which cluster this is. A simulation's transport keeps the order for good.
   */
  #owesRotation: boolean;
  /** The last node that could not reach the cluster. */
  #unfit = { address: '', until: 0 };
  #closed = false;
  /** True until a node answers, or the client has written that no node answers. */
  #owesNotice: boolean;

  constructor(given: ClusterOptions | (Omit<ConnectOptions, 'backoff'> & Pauses)) {
    const options = CLUSTER_OPTIONS(given, 'options');
    this.clock = options.clock ?? systemClock;
    this.backoff = options.backoff ?? DEFAULT_BACKOFF;
    this.#transport = options.transport ?? grpcTransport(options);
    this.#owesRotation = options.transport === undefined;
    this.#owesNotice = options.quiet !== true;
    this.view = new ClusterView(options.endpoints);
    this.identity = new ClusterIdentity(this, () => {
      this.#closeLinks();
      this.view.clear();
    });
    this.#refreshes = new RefreshRounds({
      clock: this.clock,
      sleep: (pause) => this.sleep(pause),
      describe: (topics) => this.#describe(topics),
    });
    this.#stopDiscovery = discoverNodes(this);
  }

  get closed(): boolean {
    return this.#closed;
  }

  /** @internal If the last request to each node has failed, this says why. Otherwise null. */
  describeLinkFailures(): string | null {
    const problems = new Set(
      this.view.candidates.map((address) => this.#links.get(address)?.problem ?? null),
    );
    return problems.has(null) ? null : [...problems].join('; ');
  }

  /** @hidden The link to an address, opened on first use. */
  link(address: string): NodeLink {
    let link = this.#links.get(address);
    if (link === undefined) {
      link = new NodeLink(address, this.#transport.connect(address, this.identity), this.clock);
      if (this.#closed) link.connection.close();
      else this.#links.set(address, link);
    }
    return link;
  }

  /**
   * Chooses the node to ask: `preferred` if it is promising, otherwise the next connected node
   * that is neither `avoided` nor unfit. If there is none, it chooses the link that is most likely
   * to work.
   * @hidden
   */
  pick(preferred?: string, avoided?: string): NodeLink {
    if (preferred !== undefined && preferred !== avoided && this.link(preferred).promising)
      return this.link(preferred);
    const { candidates } = this.view;
    const unfit = this.clock.now() < this.#unfit.until ? this.#unfit.address : undefined;
    let best: NodeLink | undefined;
    for (let i = 0; i < candidates.length; i++) {
      const link = this.link(candidates[this.#turn++ % candidates.length] as string);
      if (link.ready && link.address !== avoided && link.address !== unfit) return link;
      if (best === undefined || link.isBetterThan(best) || (link.ready && best.address === avoided))
        best = link;
    }
    // The loop went once around. The next call begins at another node.
    this.#turn++;
    return !best?.usable && this.view.restoreBootstrap() ? this.pick() : (best as NodeLink);
  }

  /** @internal Notes a node's refusal of a whole call. */
  refused(link: NodeLink, { code, leaderAddress }: RefusalError): void {
    if (code === 'NO_META_LEADER' && leaderAddress === undefined) this.#leave(link);
  }

  /** @internal Later calls go to other nodes, if there are any. */
  avoid({ address }: NodeLink): void {
    this.#unfit = { address, until: this.clock.now() + UNFIT_MILLISECONDS };
  }

  #leave(link: NodeLink): void {
    this.avoid(link);
    // The address might be a balancer's. A new connection can then lead to another node.
    if (this.view.onlyNodeAt(link.address) === 0) link.connection.reconnect?.();
  }

  /** @hidden Applies a node's description of the cluster, and closes the links to removed nodes. */
  learn(description: DescribeClusterResponse): void {
    this.view.learn(description);
    this.view.forgetUnused(this.clock.now());
    if (this.#owesRotation) this.view.rotateBootstrap(this.clock.random());
    this.#owesRotation = false;
    for (const [address, link] of this.#links) {
      if (this.view.knows(address)) continue;
      this.#links.delete(address);
      link.connection.close();
    }
  }

  /**
   * Updates the view of the nodes, and of the leaders of a topic or of all topics. Overlapping
   * calls share a request. Never rejects.
   * @hidden
   */
  refresh(topic?: string): Promise<void> {
    return this.#closed ? Promise.resolve() : this.#refreshes.join(topic);
  }

  async #describe(topics: readonly string[] | null): Promise<void> {
    const link = this.pick();
    this.lockedOut = null;
    try {
      const description = await describeLeaders(link.connection, topics);
      this.learn(description);
      link.succeeded();
      if (isMinority(description.nodes.map(({ alive }) => alive))) this.#leave(link);
    } catch (error) {
      if (error instanceof UnreachableError) link.failed(error);
      else if (error instanceof RefusalError && error.code === 'UNAUTHENTICATED') this.lockedOut = error;
    }
  }

  /**
   * Retries a call with growing pauses. It stops at an answer, at a refusal that is not retryable,
   * or at the deadline. If a refusal names the leader, the next attempt goes there at once.
   * `preferred` is the address to ask first. Ordered sends, reads and consumers have their own
   * loops.
   * @hidden
   */
  async retrying<T>(
    what: string,
    options: CallOptions,
    attempt: (attempt: Attempt) => Promise<T>,
    preferred?: string,
  ): Promise<T> {
    const { signal } = options;
    const timeoutMilliseconds = timeoutIn(options);
    const started = this.clock.now();
    const deadline = started + timeoutMilliseconds;
    const backoff = new Backoff(this.backoff, this.clock);
    let target = preferred;
    let earlierUnknown = false;
    let { generation } = this.identity;
    let hints = 0;
    let notReady: NodeLink | undefined;
    for (;;) {
      this.#requireOpen(signal, earlierUnknown);
      if (earlierUnknown && generation !== this.identity.generation) throw replacedCluster('unknown');
      generation = this.identity.generation;
      const remaining = Math.max(1, deadline - this.clock.now());
      const link = this.pick(target);
      target = undefined;
      try {
        const result = await attempt({
          connection: link.connection,
          timeoutMilliseconds: Math.min(remaining, ATTEMPT_TIMEOUT_MILLISECONDS),
          earlierUnknown,
        });
        link.succeeded();
        this.#owesNotice = false;
        return result;
      } catch (error) {
        earlierUnknown ||= !(error instanceof RefusalError) || error.outcome === 'unknown';
        this.#requireOpen(signal, earlierUnknown);
        if (!(error instanceof RefusalError)) throw toSeriatimError(error);
        if (error instanceof UnreachableError) link.failed(error);
        else this.#owesNotice = false;
        this.refused(link, error);
        // A node is often not ready for a moment. If it stays so, it might be unfit.
        if (error.code === 'NOT_READY' && link === notReady) this.#leave(link);
        notReady = error.code === 'NOT_READY' ? link : undefined;
        if (!isRetryable(error.code)) throw gaveUp(what, error, earlierUnknown, 0);
        target = hintOf(error);
        const follows = target !== undefined && target !== link.address && hints < HINTS_IN_A_ROW_MAX;
        const pause = follows ? 0 : Math.max(backoff.failed(), error.reached?.retryAfterMs ?? 0);
        if (this.clock.now() + pause >= deadline)
          throw gaveUp(what, error, earlierUnknown, timeoutMilliseconds);
        if (this.#owesNotice && this.clock.now() - started >= NOTICE_MILLISECONDS) this.#writeNotice();
        hints = follows ? hints + 1 : 0;
        if (!follows) await this.sleep(pause, signal);
      }
    }
  }

  /** @hidden Resolves after `milliseconds`, or as soon as `signal` aborts. */
  sleep(milliseconds: number, signal?: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        cancel();
        signal?.removeEventListener('abort', done);
        resolve();
      };
      const cancel = this.clock.schedule(milliseconds, done, 'pause');
      if (signal?.aborted === true) done();
      else signal?.addEventListener('abort', done, { once: true });
    });
  }

  /** @hidden Calls `listener` when {@link close} begins. Returns a function that removes it. */
  onClose(listener: () => void): () => void {
    this.#closeListeners.add(listener);
    return () => void this.#closeListeners.delete(listener);
  }

  /** Closes all connections. Pending and new calls fail with CLOSED. */
  close(): void {
    this.#closed = true;
    for (const listener of this.#closeListeners) listener();
    this.#closeListeners.clear();
    this.#stopDiscovery();
    this.#closeLinks();
  }

  #closeLinks(): void {
    for (const link of this.#links.values()) link.connection.close();
    this.#links.clear();
  }

  #writeNotice(): void {
    this.#owesNotice = false;
    writeLine(`seriatim: no answer from ${this.view.candidates.join(', ')}, trying again`);
  }

  #requireOpen(signal: AbortSignal | undefined, earlierUnknown: boolean): void {
    const outcome = earlierUnknown ? 'unknown' : 'not-applied';
    if (this.#closed) throw new SeriatimError('CLOSED', 'the client is closed', { outcome });
    if (signal?.aborted === true) throw cancelledBy(signal);
  }
}

function hintOf(error: RefusalError): string | undefined {
  return error.leaderAddress === '' ? undefined : error.leaderAddress;
}

function gaveUp(
  what: string,
  error: RefusalError,
  earlierUnknown: boolean,
  milliseconds: number,
): SeriatimError {
  const code: ErrorCode = error.code;
  const text = milliseconds > 0 ? ` (gave up after ${timeOption(Math.ceil(milliseconds))})` : '';
  const outcome = earlierUnknown ? 'unknown' : error.outcome;
  const details = { operation: what, ...limitDetails(error) };
  return new SeriatimError(code, `${error.message}${text}`, { outcome, details, cause: error });
}

/** True if fewer than half of the nodes are reached. */
export const isMinority = (reached: readonly boolean[]): boolean =>
  reached.filter(Boolean).length * 2 < reached.length;

/** The milliseconds that a call may take, with all its attempts. */
export const timeoutIn = (options: CallOptions): number =>
  timeLimit(options.timeout, 'timeout') ?? DEFAULT_TIMEOUT_MILLISECONDS;
