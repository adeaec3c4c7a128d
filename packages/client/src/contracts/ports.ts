/** The interfaces between the client and its environment. A simulation implements them too. */
import type { Buffer } from 'node:buffer';
import type * as protocol from '@seriatim/protocol';

/**
 * Why a timer is set. Work waits for a `pause`, for example a retry or `close`. Nothing waits for a
 * `check`, such as a periodic look. A virtual clock moves by itself for a `pause`. It does so for a
 * `limit`, which belongs to a caller's long wait, only while the test itself does not move it.
 * @hidden
 */
export type TimerKind = 'pause' | 'check' | 'limit';

/** @hidden Time and random numbers. */
export interface ClientClock {
  /** True if time may jump ahead. A late timer then does not show that the process stood still. */
  readonly jumps?: boolean;
  /** Monotonic milliseconds. */
  now(): number;
  /** At least 0, below 1. */
  random(): number;
  /**
   * Runs `task` once after that many milliseconds; the returned function cancels it. The default of
   * `kind` is `check`.
   */
  schedule(milliseconds: number, task: () => void, kind?: TimerKind): () => void;
  /**
   * Like `schedule`, but the process may end meanwhile. Without it, the client does no periodic
   * work of its own, so a simulation can run until nothing is scheduled.
   */
  background?(milliseconds: number, task: () => void): () => void;
  /** Runs `task` in a later turn of the event loop, after what is ready now. */
  soon(task: () => void): void;
}

/** @hidden A stream that a broker fills. */
export interface IncomingStream<T> {
  /** The next response, null at the end. Rejects with a RefusalError. One call at a time. */
  next(): Promise<T | null>;
  /** True while the request has not left this client, because it waits for a place. */
  isQueued?(): boolean;
  /** Cancels the stream; a pending `next` rejects or gives null. */
  cancel(): void;
}

/**
 * Receives the data of a consumer's stream. Its methods are never called from inside a method of
 * {@link ConsumeCall}.
 * @hidden
 */
export interface ConsumeListener {
  /** A ConsumeResponse. */
  response(bytes: Buffer): void;
  /** The stream has ended. `error` is null if the broker ended it normally. */
  ended(error: protocol.RefusalError | null): void;
}

/** @hidden A consumer's stream to one node. */
export interface ConsumeCall {
  /**
   * Sends a ConsumeRequest, or keeps it until the connection is ready. Does nothing after the end.
   * `isLast` also closes the client's side of the stream.
   */
  send(request: Buffer, isLast?: boolean): void;
  /**
   * Ends the stream at once. The listener is not called again. The last requests can get lost,
   * except with `deliversRequests`.
   */
  cancel(deliversRequests?: boolean): void;
}

/**
 * One node as seen from here. All calls reject with a RefusalError; with an UnreachableError when
 * no broker answered.
 * @hidden
 */
export interface BrokerConnection {
  /** Tells whether the node is connected now. If not, it starts to connect. */
  ready(): boolean;
  call<Name extends keyof protocol.SmallCalls>(
    name: Name,
    request: protocol.SmallCalls[Name][0],
    timeoutMilliseconds: number,
    signal?: AbortSignal,
  ): Promise<protocol.SmallCalls[Name][1]>;
  orderedProduce(request: Buffer, timeoutMilliseconds: number): Promise<Buffer>;
  produce(request: Buffer, timeoutMilliseconds: number): Promise<Buffer>;
  fetch(request: protocol.FetchRequest): IncomingStream<Buffer>;
  listRoutes(request: protocol.ListRoutesRequest): IncomingStream<protocol.ListRoutesResponse>;
  listParkedGroups(
    request: protocol.ListParkedGroupsRequest,
  ): IncomingStream<protocol.ListParkedGroupsResponse>;
  /** Without it, calls get no reply. */
  awaitReplies?(request: protocol.AwaitRepliesRequest): IncomingStream<protocol.AwaitRepliesResponse>;
  consume(listener: ConsumeListener): ConsumeCall;
  /** Later calls use a new connection. Running calls might fail. */
  reconnect?(): void;
  close(): void;
}

/** The cluster that a connection must lead to. Its calls to any other fail with WRONG_CLUSTER. */
export interface ExpectedCluster {
  /** Empty until the first node has named it. */
  readonly id: string;
  /** A node of this cluster has answered. */
  confirmed(id: string): void;
  /** This address belongs to another cluster. `isNew`: it was just formed or restored. */
  refused(address: string, isNew: boolean): void;
}

/**
 * Opens connections. An address is host:port. `connect` never fails, but calls on the connection
 * may.
 * @hidden
 */
export interface BrokerTransport {
  connect(address: string, cluster?: ExpectedCluster): BrokerConnection;
}
