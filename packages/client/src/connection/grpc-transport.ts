import type { Buffer } from 'node:buffer';
import { randomBytes } from 'node:crypto';
import type { EventEmitter } from 'node:events';
import {
  type Client,
  type ClientDuplexStream,
  type ClientReadableStream,
  connectivityState,
  type Metadata,
  type MethodDefinition,
} from '@grpc/grpc-js';
import {
  type AwaitRepliesRequest,
  type AwaitRepliesResponse,
  brokerService,
  CLUSTER_HEADER,
  CODE_TRAILER,
  type DescribeClusterRequest,
  type DescribeClusterResponse,
  type FetchRequest,
  fromServiceError,
  GRPC_MESSAGE_BYTES_MAX,
  isServiceError,
  type ListParkedGroupsRequest,
  type ListParkedGroupsResponse,
  type ListRoutesRequest,
  type ListRoutesResponse,
  METHODS,
  RefusalError,
  type SmallCalls,
  subscriptionsService,
} from '@seriatim/protocol';
import { ATTEMPT_HEADER, type Attempt, Attempts, attemptHeader } from '@seriatim/protocol/attempts';
import { UnreachableError } from '../contracts/error.ts';
import type {
  BrokerConnection,
  BrokerTransport,
  ConsumeCall,
  ConsumeListener,
  ExpectedCluster,
  IncomingStream,
} from '../contracts/ports.ts';
import { ConnectionPool } from './connection-pool.ts';
import { GrpcConsumeCall } from './consume-call.ts';
import { type Credentials, credentialsOf, type SuppliedSecurity } from './credentials.ts';
import { NodeChannel } from './node-channel.ts';
import { describeNodes } from './node-discovery.ts';
import { ProduceStream } from './produce-stream.ts';
import { type ReplyStream, ReplyStreams } from './reply-streams.ts';
import { ResponseStream } from './response-stream.ts';
import { SilenceCheck } from './silence-check.ts';
import { StreamOpenings } from './stream-openings.ts';
import { supplierTrouble, watchAcceptance } from './token-supplier.ts';

const SMALL: {
  readonly [Name in keyof SmallCalls]: MethodDefinition<SmallCalls[Name][0], SmallCalls[Name][1]>;
} = METHODS;

/** A call fails if it has no connection after this time. Its request was then not sent. */
export const CONNECT_MILLISECONDS = 1000;
const CONNECT_POLL_MILLISECONDS = 250;
/** How long a new stream waits for the node to say which cluster it belongs to. */
const PREPARE_MILLISECONDS = 10_000;
/** A read that waits for its partition's leader delays the opening of other reads this long. */
const READ_OPENING_MILLISECONDS = 250;

/** Connects over gRPC. Throws INVALID_ARGUMENT if the token or a file can't be used. */
export function grpcTransport(options: SuppliedSecurity): BrokerTransport {
  const credentials = credentialsOf(options);
  const attempts = new Attempts(randomBytes(12).toString('base64url'));
  const silenceCheck: SilenceCheck = new SilenceCheck((address) => new GrpcConnection(address, shared));
  const shared: Shared = { credentials, attempts, silenceCheck };
  return {
    connect: (address, cluster) => {
      const connection = new GrpcConnection(address, shared, cluster);
      silenceCheck.add(connection, address);
      return connection;
    },
  };
}

/** What all connections of a client have in common. */
interface Shared {
  readonly credentials: Credentials;
  readonly attempts: Attempts;
  readonly silenceCheck: SilenceCheck;
}

/** Where one long-lived stream runs. */
interface StreamPlace {
  readonly connected: () => Promise<void>;
  /** Valid after `connected` has resolved. */
  readonly connection: () => GrpcConnection;
  readonly onEnd: () => void;
}

class GrpcConnection implements BrokerConnection {
  readonly #address: string;
  readonly #attempts: Attempts;
  readonly #credentials: Credentials;
  readonly #silenceCheck: SilenceCheck;
  #channel: NodeChannel;
  /** Replaced channels that still have calls, such as the stream of a consumer. */
  readonly #agedChannels = new Set<NodeChannel>();
  readonly #cluster: ExpectedCluster | undefined;
  readonly #metadata: Metadata;
  readonly #callOptions: Credentials['call'];
  readonly #pool: ConnectionPool<GrpcConnection>;
  readonly #consumeOpenings = new StreamOpenings();
  /** Reads have their own line, because a consumer that waits too long loses its leases. */
  readonly #readOpenings = new StreamOpenings(READ_OPENING_MILLISECONDS);
  #preparing: Promise<void> | null = null;
  /** The last error of `#prepareStreams`. */
  #streamFailure: unknown = null;
  #produceStream: ProduceStream;
  readonly #replyStreams = new ReplyStreams((first, onEnd) => this.#replyStream(first, onEnd));
  /** The channel's `socketCount` when the node last proved to be in the expected cluster. */
  #confirmed: number | null = null;
  /** Why the last connection failed, if DNS or TLS said so. It also explains a later timeout. */
  #reason = '';

  constructor(address: string, shared: Shared, cluster?: ExpectedCluster) {
    const { credentials, attempts, silenceCheck } = shared;
    this.#address = address;
    this.#attempts = attempts;
    this.#cluster = cluster;
    this.#credentials = credentials;
    this.#silenceCheck = silenceCheck;
    this.#metadata = credentials.metadata.clone();
    this.#callOptions = credentials.call;
    this.#channel = this.#newChannel();
    this.#pool = new ConnectionPool<GrpcConnection>({
      address,
      first: this,
      connect: () => new GrpcConnection(address, shared, cluster),
      callsMax: () => this.#channel.callsMax,
    });
    this.#produceStream = this.#newProduceStream();
  }

  #newChannel(): NodeChannel {
    return new NodeChannel(this.#address, this.#credentials, this.#silenceCheck);
  }

  #newProduceStream(): ProduceStream {
    return new ProduceStream({
      open: () =>
        this.#duplex(
          brokerService.OrderedProduceStream,
          this.#headersOf({ client: this.#attempts.client, number: 0, givenUp: [] }),
        ),
      translate: (error) => this.#translate(error),
    });
  }

  call<Name extends keyof SmallCalls>(
    name: Name,
    request: SmallCalls[Name][0],
    timeoutMilliseconds: number,
    signal?: AbortSignal,
  ): Promise<SmallCalls[Name][1]> {
    if (name !== 'DescribeCluster') return this.#unary(SMALL[name], request, timeoutMilliseconds, signal);
    return this.#describe(request as DescribeClusterRequest, timeoutMilliseconds, signal);
  }

  orderedProduce(request: Buffer, timeoutMilliseconds: number): Promise<Buffer> {
    const { path } = brokerService.OrderedProduce;
    // Only a call of its own has a header that can name the attempts that were given up.
    const mayShare = !this.#attempts.hasGivenUp(path);
    if (!mayShare || !this.#produceStream.takes(request.length) || !this.#usable) {
      return this.#unary(brokerService.OrderedProduce, request, timeoutMilliseconds);
    }
    const attempt = this.#attempts.begin(path);
    return this.#produceStream.call(request, timeoutMilliseconds, attempt.number).catch((error: unknown) => {
      if (error instanceof RefusalError && error.outcome === 'unknown') this.#attempts.giveUp(path, attempt);
      throw error;
    });
  }

  produce(request: Buffer, timeoutMilliseconds: number): Promise<Buffer> {
    return this.#unary(brokerService.Produce, request, timeoutMilliseconds);
  }

  fetch(request: FetchRequest): IncomingStream<Buffer> {
    return this.#stream(brokerService.Fetch, request, this.#readOpenings);
  }

  listRoutes(request: ListRoutesRequest): IncomingStream<ListRoutesResponse> {
    return this.#stream(brokerService.ListRoutes, request);
  }

  listParkedGroups(request: ListParkedGroupsRequest): IncomingStream<ListParkedGroupsResponse> {
    return this.#stream(subscriptionsService.ListParkedGroups, request);
  }

  awaitReplies(request: AwaitRepliesRequest): IncomingStream<AwaitRepliesResponse> {
    // A request without receipts has no response, so only the end of its stream answers it.
    if (request.receipts.length === 0) return this.#stream(subscriptionsService.AwaitReplies, request);
    return this.#replyStreams.ask(request);
  }

  consume(listener: ConsumeListener): ConsumeCall {
    const { connected, connection, onEnd } = this.#reserve();
    return new GrpcConsumeCall({
      listener,
      connected,
      openings: this.#consumeOpenings,
      open: () => connection().#duplex(subscriptionsService.Consume),
      translate: (error) => connection().#translate(error),
      onEnd,
    });
  }

  reconnect(): void {
    if (this.#channel.leave()) {
      this.#produceStream.close();
      this.#closeAgedChannels();
    }
    this.#replyStreams.retire();
    for (const connection of this.#pool.added) connection.reconnect();
  }

  close(): void {
    this.#silenceCheck.remove(this);
    this.#produceStream.close();
    this.#replyStreams.retire();
    this.#channel.close();
    this.#closeAgedChannels();
    this.#pool.close();
  }

  ready(): boolean {
    return this.#channel.state() === connectivityState.READY;
  }

  /** New calls go to a new channel. The aged one stays open and watched until its calls end. */
  #replaceAgedChannel(): void {
    const aged = this.#channel;
    if (aged.closed || !aged.isAged) return;
    this.#channel = this.#newChannel();
    this.#confirmed = null;
    this.#produceStream.finish();
    this.#produceStream = this.#newProduceStream();
    this.#replyStreams.retire();
    this.#agedChannels.add(aged);
    void aged.idle().then(() => {
      if (this.#agedChannels.delete(aged)) aged.close();
    });
  }

  /** Their streams end at the next ping, and consumers and readers open them again. */
  #closeAgedChannels(): void {
    for (const channel of this.#agedChannels) channel.close();
    this.#agedChannels.clear();
  }

  /** True if the channel is connected, and the cluster of its current socket needs no check. */
  get #usable(): boolean {
    return this.ready() && (this.#cluster === undefined || this.#confirmed === this.#channel.socketCount);
  }

  /** The headers of a call. They include the id of the cluster as soon as the client knows it. */
  get #headers(): Metadata {
    const id = this.#cluster?.id ?? '';
    if (id !== '') this.#metadata.set(CLUSTER_HEADER, id);
    return this.#metadata;
  }

  #headersOf(attempt: Attempt): Metadata {
    const headers = this.#headers.clone();
    headers.set(ATTEMPT_HEADER, attemptHeader(attempt));
    return headers;
  }

  /**
   * Connects, and asks the node behind a new socket for its cluster. So the client sends no message
   * to another cluster. Every error has the outcome `not-applied`, because the caller's request is
   * not sent yet.
   */
  async #prepare(timeoutMilliseconds: number, signal?: AbortSignal): Promise<void> {
    this.#replaceAgedChannel();
    if (this.#usable) return;
    if (this.#cluster === undefined) return this.#connected(timeoutMilliseconds);
    try {
      await describeNodes(this, timeoutMilliseconds, signal);
    } catch (error) {
      if (!(error instanceof RefusalError) || error.outcome === 'not-applied') throw error;
      const Refusal = error instanceof UnreachableError ? UnreachableError : RefusalError;
      throw new Refusal(error.code, error.message, { cause: error });
    }
  }

  async #describe(
    request: DescribeClusterRequest,
    timeoutMilliseconds: number,
    signal: AbortSignal | undefined,
  ): Promise<DescribeClusterResponse> {
    const deadline = Date.now() + timeoutMilliseconds;
    this.#replaceAgedChannel();
    if (!this.ready()) await this.#connected(timeoutMilliseconds);
    const channel = this.#channel;
    const { socketCount } = channel;
    const description = await this.#send(METHODS.DescribeCluster, request, deadline, signal);
    const { clusterId } = description;
    // A node that has just started may not know its cluster yet.
    if (this.#cluster === undefined || clusterId === '') return description;
    if (this.#channel.closed) throw new UnreachableError('SHUTTING_DOWN', 'the connection was closed');
    // The node has not refused the header, so it has not said whether its cluster is new.
    if (this.#cluster.id !== '' && this.#cluster.id !== clusterId) throw this.#wrongCluster(true);
    this.#cluster.confirmed(clusterId);
    if (channel === this.#channel) this.#confirmed = socketCount;
    return description;
  }

  #unary<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
    timeoutMilliseconds: number,
    signal?: AbortSignal,
  ): Promise<Response> {
    const deadline = Date.now() + timeoutMilliseconds;
    this.#replaceAgedChannel();
    if (this.#usable) return this.#send(method, request, deadline, signal);
    return this.#prepare(timeoutMilliseconds, signal).then(() =>
      this.#send(method, request, deadline, signal),
    );
  }

  #send<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
    deadline: number,
    signal: AbortSignal | undefined,
  ): Promise<Response> {
    return new Promise((resolve, reject) => {
      const bytes = serialize(method, request);
      const attempt = this.#attempts.begin(method.path);
      const abort = (): void => {
        // The caller can repeat the call before gRPC reports its end.
        this.#attempts.giveUp(method.path, attempt);
        call.cancel();
      };
      const call = this.#channel.start((client) =>
        client.makeUnaryRequest(
          method.path,
          () => bytes,
          method.responseDeserialize,
          request,
          this.#headersOf(attempt),
          { deadline, ...this.#callOptions },
          (error, response) => {
            signal?.removeEventListener('abort', abort);
            if (error === null && response !== undefined) {
              this.#attempts.succeed(method.path, attempt);
              resolve(response);
              return;
            }
            const refusal = this.#translate(error);
            if (refusal.outcome === 'unknown') this.#attempts.giveUp(method.path, attempt);
            reject(refusal);
          },
        ),
      );
      if (signal?.aborted === true) abort();
      else signal?.addEventListener('abort', abort, { once: true });
    });
  }

  #duplex<Request, Response>(
    method: MethodDefinition<Request, Response>,
    headers: Metadata = this.#headers,
  ): ClientDuplexStream<Request, Response> {
    const { path, requestSerialize, responseDeserialize } = method;
    return this.#startStream((client) =>
      client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, headers, this.#callOptions),
    );
  }

  #startStream<Stream extends EventEmitter>(open: (client: Client) => Stream): Stream {
    const stream = this.#channel.start(open);
    if (this.#callOptions.credentials !== undefined) watchAcceptance(stream);
    return stream;
  }

  #stream<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
    openings: StreamOpenings | null = null,
  ): IncomingStream<Response> {
    const { connected, connection, onEnd } = this.#reserve();
    const open = (): ClientReadableStream<Response> => {
      const bytes = serialize(method, request);
      return connection().#startStream((client) =>
        client.makeServerStreamRequest(
          method.path,
          () => bytes,
          method.responseDeserialize,
          request,
          this.#headers,
          this.#callOptions,
        ),
      );
    };
    const translate = (error: unknown): RefusalError => connection().#translate(error);
    const isQueued = (call: ClientReadableStream<Response>): boolean => connection().#channel.isQueued(call);
    return new ResponseStream({ connected, openings, open, isQueued, translate, onEnd });
  }

  #replyStream(first: AwaitRepliesRequest, onEnd: () => void): ReplyStream {
    const { connected, connection, onEnd: release } = this.#reserve();
    let call: ClientDuplexStream<AwaitRepliesRequest, AwaitRepliesResponse> | undefined;
    const responses = new ResponseStream<AwaitRepliesResponse>({
      connected,
      openings: null,
      open: () => {
        call = connection().#duplex(subscriptionsService.AwaitRepliesStream);
        call.write(first);
        return call;
      },
      isQueued: (opened) => connection().#channel.isQueued(opened),
      translate: (error) => connection().#translate(error),
      onEnd: () => {
        release();
        onEnd();
      },
    });
    const end = (): void => {
      call?.end();
      // The call is over only when its end is read. No caller waits for an error any more.
      responses.next().catch(() => {});
    };
    return { responses, write: (request) => call?.write(request), end };
  }

  /** Finds the connection for one long-lived stream: this one, or one that the pool adds. */
  #reserve(): StreamPlace {
    const reservation = this.#pool.reserve();
    const failureBefore = this.#streamFailure;
    const connected = async (): Promise<void> => {
      // Streams that wait in line for a node that is gone must not try it one after another.
      if (this.#streamFailure !== failureBefore && !this.#usable) throw this.#streamFailure;
      await this.#prepareStreams();
      const connection = reservation.connection();
      if (connection === this) return;
      // A stream that falls back never returns. So a brief failure gets a second attempt.
      const prepared = connection.#prepareStreams().catch(() => connection.#prepareStreams());
      await prepared.catch((error: unknown) => {
        if (this.#usable && reservation.fallBack()) return;
        if (!(error instanceof UnreachableError && this.ready())) throw error;
        const message = `the connections to ${this.#address} are full of streams, and a further one failed: ${error.message}`;
        throw new RefusalError('OVERLOADED', message, { cause: error });
      });
    };
    return { connected, connection: reservation.connection, onEnd: reservation.release };
  }

  /** Like `#prepare`, but all streams that wait share one attempt. */
  #prepareStreams(): Promise<void> {
    this.#preparing ??= this.#prepare(PREPARE_MILLISECONDS)
      .catch((error: unknown) => {
        this.#streamFailure = error;
        throw error;
      })
      .finally(() => {
        this.#preparing = null;
      });
    return this.#preparing;
  }

  /**
   * Waits at most one second for the connection. So the caller soon learns that the node is
   * unreachable, and that nothing was sent. Without this step, gRPC would queue the call for up to
   * 20 s, and could not say whether the request was sent.
   */
  async #connected(timeoutMilliseconds: number): Promise<void> {
    for (let left = Math.min(timeoutMilliseconds, CONNECT_MILLISECONDS); ; ) {
      const state = this.#channel.state();
      if (state === connectivityState.READY) {
        this.#reason = '';
        return;
      }
      const failed = state === connectivityState.TRANSIENT_FAILURE;
      if (failed || state === connectivityState.SHUTDOWN || left <= 0) {
        if (failed) this.#reason = await this.#failure();
        throw new UnreachableError('PEER_UNREACHABLE', `cannot connect to ${this.#address}${this.#reason}`);
      }
      const since = performance.now();
      await this.#channel.changed(state, Math.min(left, CONNECT_POLL_MILLISECONDS));
      // Count at most one poll, so that the time in which this process was blocked is left out.
      left -= Math.min(performance.now() - since, CONNECT_POLL_MILLISECONDS);
    }
  }

  /**
   * Describes a DNS or TLS failure. It makes a call, because only a call's error has the reason. On
   * a failed channel the call fails at once. It has its own deadline, because the caller's deadline
   * might be over, and the error would then only say that.
   */
  async #failure(): Promise<string> {
    const deadline = Date.now() + CONNECT_POLL_MILLISECONDS;
    const text = await this.#send(METHODS.GetCapabilities, {}, deadline, undefined).then(() => '', String);
    if (text.includes('Name resolution failed')) return ': the name is not known';
    const [, reason = ''] = /Last error: (?:Error: )?(.*?)(?:\. Resolution note|$)/s.exec(text) ?? [];
    return /certificate|SSL|TLS/.test(reason) ? `: ${reason.trim()}` : '';
  }

  #translate(error: unknown): RefusalError {
    if (error === null) {
      const message = `${this.#address}: the call ended without an answer`;
      return new UnreachableError('PEER_UNREACHABLE', message, { outcome: 'unknown' });
    }
    if (!isServiceError(error)) {
      return new RefusalError('INTERNAL', `${this.#address}: ${error}`, { outcome: 'unknown', cause: error });
    }
    const refusal = fromServiceError(error);
    const trouble = this.#callOptions.credentials && supplierTrouble(error);
    if (trouble !== undefined) return trouble;
    // Idle streams must not use up the identity's limit.
    if (refusal.reached?.name === 'streams') this.#replyStreams.retire();
    if (refusal.reached?.name === 'connections') this.#closeAgedChannels();
    const isNew = refusal.code === 'NEW_CLUSTER';
    if (isNew || refusal.code === 'WRONG_CLUSTER') return this.#wrongCluster(isNew);
    if (error.metadata.get(CODE_TRAILER).length > 0) return refusal;
    const { code, message, outcome, cause } = refusal;
    const advice = code === 'UNSUPPORTED' ? '; upgrade the nodes first' : '';
    return new UnreachableError(code, `${this.#address}: ${message}${advice}`, { outcome, cause });
  }

  /** Treats a node of another cluster as unreachable, so that the caller tries the next node. */
  #wrongCluster(isNew: boolean): UnreachableError {
    this.#confirmed = null;
    if (!this.#channel.closed) {
      this.#channel.leave();
      this.#cluster?.refused(this.#address, isNew);
    }
    const message = `${this.#address} is not a node of cluster ${this.#cluster?.id}; check the endpoints, and the addresses that the nodes advertise`;
    return new UnreachableError('WRONG_CLUSTER', message);
  }
}

/** Checks the size here. If gRPC refused the request, the error would have an unknown outcome. */
function serialize<Request, Response>(method: MethodDefinition<Request, Response>, request: Request): Buffer {
  const bytes = method.requestSerialize(request);
  if (bytes.length <= GRPC_MESSAGE_BYTES_MAX) return bytes;
  const message = `the request has ${bytes.length} bytes, the limit is ${GRPC_MESSAGE_BYTES_MAX}; nothing was sent`;
  throw new RefusalError('BATCH_TOO_LARGE', message);
}
