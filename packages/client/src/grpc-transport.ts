/** Implements {@link BrokerTransport} with gRPC. */

import type { Buffer } from 'node:buffer';
import {
  type ChannelOptions,
  Client,
  type ClientReadableStream,
  connectivityState,
  type Metadata,
  type MethodDefinition,
} from '@grpc/grpc-js';
import type { SmallCalls } from '@seriatim/protocol';
import {
  brokerService,
  CODE_TRAILER,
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
  subscriptionsService,
} from '@seriatim/protocol';
import { GrpcConsumeCall } from './consume-call.ts';
import { type Credentials, credentialsOf, type SecurityOptions } from './credentials.ts';
import { UnreachableError } from './error.ts';
import type {
  BrokerConnection,
  BrokerTransport,
  ConsumeCall,
  ConsumeListener,
  IncomingStream,
} from './ports.ts';
import { ProduceStream } from './produce-stream.ts';
import { StreamOpenings } from './stream-openings.ts';

const CHANNEL_OPTIONS: ChannelOptions = {
  // With these pings, the client notices a frozen node within 1.5 s. Shorter times would break
  // connections to nodes that are only busy, and with them all their streams.
  'grpc.keepalive_time_ms': 500,
  'grpc.keepalive_timeout_ms': 1000,
  // The client itself retries, because gRPC does not know the sequences of the messages.
  'grpc.enable_retries': 0,
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 1000,
  'grpc.max_receive_message_length': GRPC_MESSAGE_BYTES_MAX,
  'grpc.max_send_message_length': GRPC_MESSAGE_BYTES_MAX,
  // With the default of 64 KiB, a Fetch response would stop in the middle.
  'grpc-node.flow_control_window': 1024 * 1024,
  // Channelz keeps counters that nobody reads.
  'grpc.enable_channelz': 0,
  'grpc.use_local_subchannel_pool': 1,
};

const SMALL: {
  readonly [Name in keyof SmallCalls]: MethodDefinition<SmallCalls[Name][0], SmallCalls[Name][1]>;
} = METHODS;

/** A call fails if there is no connection after this time. Then certainly nothing was sent. */
const CONNECT_MILLISECONDS = 1000;

/**
 * Requests up to this size share a stream. A larger request has a call of its own: its many
 * messages share the cost, and small requests do not wait behind it.
 */
const STREAMED_BYTES_MAX = 16 * 1024;

/** Connects over gRPC. Throws INVALID_ARGUMENT if the token or a file can't be used. */
export function grpcTransport(options: SecurityOptions): BrokerTransport {
  const credentials = credentialsOf(options);
  return { connect: (address) => new GrpcConnection(address, credentials) };
}

class GrpcConnection implements BrokerConnection {
  readonly #address: string;
  readonly #client: Client;
  readonly #metadata: Metadata;
  readonly #openings = new StreamOpenings();
  readonly #produceStream: ProduceStream;
  /** False after the node has refused OrderedProduceStream as unsupported. */
  #streams = true;
  /** A closed channel would connect again if it were asked to. */
  #closed = false;

  constructor(address: string, { metadata, channel }: Credentials) {
    const [credentials, options] = channel(address);
    this.#metadata = metadata;
    this.#address = address;
    this.#client = new Client(address, credentials, { ...CHANNEL_OPTIONS, ...options });
    const { path, requestSerialize, responseDeserialize } = brokerService.OrderedProduceStream;
    this.#produceStream = new ProduceStream({
      open: () =>
        this.#client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, this.#metadata),
      translate: (error) => this.#translate(error),
    });
  }

  call<Name extends keyof SmallCalls>(
    name: Name,
    request: SmallCalls[Name][0],
    timeoutMilliseconds: number,
    signal?: AbortSignal,
  ): Promise<SmallCalls[Name][1]> {
    return this.#unary(SMALL[name], request, timeoutMilliseconds, signal);
  }

  orderedProduce(request: Buffer, timeoutMilliseconds: number): Promise<Buffer> {
    const alone = (): Promise<Buffer> =>
      this.#unary(brokerService.OrderedProduce, request, timeoutMilliseconds);
    if (!this.#streams || request.length > STREAMED_BYTES_MAX || !this.ready()) return alone();
    return this.#produceStream.call(request, timeoutMilliseconds).catch((error: unknown) => {
      if (!(error instanceof RefusalError) || error.code !== 'UNSUPPORTED') throw error;
      // An older node does not know the stream, so it has not seen the request.
      this.#streams = false;
      return alone();
    });
  }

  produce(request: Buffer, timeoutMilliseconds: number): Promise<Buffer> {
    return this.#unary(brokerService.Produce, request, timeoutMilliseconds);
  }

  fetch(request: FetchRequest): IncomingStream<Buffer> {
    return this.#stream(brokerService.Fetch, request);
  }

  listRoutes(request: ListRoutesRequest): IncomingStream<ListRoutesResponse> {
    return this.#stream(brokerService.ListRoutes, request);
  }

  listParkedGroups(request: ListParkedGroupsRequest): IncomingStream<ListParkedGroupsResponse> {
    return this.#stream(subscriptionsService.ListParkedGroups, request);
  }

  consume(listener: ConsumeListener): ConsumeCall {
    const { path, requestSerialize, responseDeserialize } = subscriptionsService.Consume;
    return new GrpcConsumeCall({
      listener,
      connected: () => this.#connected(CONNECT_MILLISECONDS),
      openings: this.#openings,
      open: () =>
        this.#client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, this.#metadata),
      translate: (error) => this.#translate(error),
    });
  }

  close(): void {
    this.#closed = true;
    this.#produceStream.close();
    this.#client.close();
  }

  ready(): boolean {
    return this.#client.getChannel().getConnectivityState(!this.#closed) === connectivityState.READY;
  }

  #unary<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
    timeoutMilliseconds: number,
    signal?: AbortSignal,
  ): Promise<Response> {
    const deadline = Date.now() + timeoutMilliseconds;
    if (this.ready()) return this.#send(method, request, deadline, signal);
    return this.#connected(timeoutMilliseconds).then(() => this.#send(method, request, deadline, signal));
  }

  #send<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
    deadline: number,
    signal: AbortSignal | undefined,
  ): Promise<Response> {
    return new Promise((resolve, reject) => {
      let abort: (() => void) | undefined;
      const call = this.#client.makeUnaryRequest(
        method.path,
        method.requestSerialize,
        method.responseDeserialize,
        request,
        this.#metadata,
        { deadline },
        (error, response) => {
          if (abort !== undefined) signal?.removeEventListener('abort', abort);
          if (error === null && response !== undefined) resolve(response);
          else reject(this.#translate(error));
        },
      );
      if (signal === undefined) return;
      abort = () => call.cancel();
      if (signal.aborted) abort();
      else signal.addEventListener('abort', abort, { once: true });
    });
  }

  #stream<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
  ): IncomingStream<Response> {
    const open = (): ClientReadableStream<Response> =>
      this.#client.makeServerStreamRequest(
        method.path,
        method.requestSerialize,
        method.responseDeserialize,
        request,
        this.#metadata,
      );
    return new GrpcStream(
      () => this.#connected(CONNECT_MILLISECONDS),
      open,
      (error) => this.#translate(error),
    );
  }

  /**
   * Waits for the connection, for at most a second. So the caller soon knows that a node is
   * unreachable, and that nothing was sent. gRPC alone would queue the call for up to 20 s, and
   * could not say whether it was sent.
   */
  async #connected(timeoutMilliseconds: number): Promise<void> {
    const channel = this.#client.getChannel();
    const deadline = Date.now() + Math.min(timeoutMilliseconds, CONNECT_MILLISECONDS);
    for (;;) {
      const state = channel.getConnectivityState(!this.#closed);
      if (state === connectivityState.READY) return;
      const failed = state === connectivityState.TRANSIENT_FAILURE || state === connectivityState.SHUTDOWN;
      if (failed || Date.now() >= deadline) {
        const reason = state === connectivityState.TRANSIENT_FAILURE ? await this.#tlsFailure(deadline) : '';
        throw new UnreachableError('PEER_UNREACHABLE', `cannot connect to ${this.#address}${reason}`);
      }
      await new Promise<void>((resolve) => channel.watchConnectivityState(state, deadline, () => resolve()));
    }
  }

  /** Says why a handshake failed, if one did. gRPC tells that only in the error of a call. */
  async #tlsFailure(deadline: number): Promise<string> {
    const text = await this.#send(METHODS.GetCapabilities, {}, deadline, undefined).then(() => '', String);
    const [, reason = ''] = /Last error: (?:Error: )?(.*?)(?:\. Resolution note|$)/s.exec(text) ?? [];
    return /certificate|SSL|TLS/.test(reason) ? `: ${reason.trim()}` : '';
  }

  #translate(error: unknown): RefusalError {
    if (!isServiceError(error)) {
      const text = error instanceof Error ? error.message : 'the call ended without an answer';
      return new RefusalError('INTERNAL', `${this.#address}: ${text}`, { outcome: 'unknown', cause: error });
    }
    const refusal = fromServiceError(error);
    if (error.metadata.get(CODE_TRAILER).length > 0) return refusal;
    const { code, message, outcome, cause } = refusal;
    return new UnreachableError(code, `${this.#address}: ${message}`, { outcome, cause });
  }
}

class GrpcStream<T> implements IncomingStream<T> {
  readonly #connected: () => Promise<void>;
  readonly #open: () => ClientReadableStream<T>;
  readonly #translate: (error: unknown) => RefusalError;
  #call: ClientReadableStream<T> | null = null;
  #responses: AsyncIterator<T> | null = null;
  #cancelled = false;

  constructor(
    connected: () => Promise<void>,
    open: () => ClientReadableStream<T>,
    translate: (error: unknown) => RefusalError,
  ) {
    this.#connected = connected;
    this.#open = open;
    this.#translate = translate;
  }

  async next(): Promise<T | null> {
    this.#responses ??= await this.#start();
    if (this.#cancelled) return null;
    try {
      const step = await this.#responses.next();
      return step.done === true ? null : step.value;
    } catch (error) {
      throw this.#translate(error);
    }
  }

  cancel(): void {
    this.#cancelled = true;
    this.#call?.cancel();
  }

  async #start(): Promise<AsyncIterator<T>> {
    await this.#connected();
    const call = this.#open();
    this.#call = call;
    // Prevents an uncaught error between two `next` calls. The stream keeps the error for the next
    // call.
    call.on('error', () => {});
    if (this.#cancelled) call.cancel();
    return call[Symbol.asyncIterator]();
  }
}
