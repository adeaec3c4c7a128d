/** What this package needs from its node. */
import type { Buffer } from 'node:buffer';
import type { SmallCalls, WorkOpen } from '@seriatim/protocol';

/** Monotonic milliseconds and timers. */
export interface NodeClock {
  now(): number;
  after(milliseconds: number, run: () => void): () => void;
  soon(run: () => void): void;
}

/** The side of a stream on which the node writes responses. */
export interface WorkWire {
  /** Returns false if the connection is full until the session's `drained` is called. */
  write(bytes: Buffer): boolean;
  /** Ends the stream: normally with null, otherwise with the reason. */
  end(refusal: unknown): void;
}

/** One of the streams that a worker opens, one after the other. */
export interface WorkerStream {
  /** The same for all streams of one worker, and for no others. */
  readonly worker: string;
  /** A later stream has a higher number. */
  readonly number: number;
}

/** What a worker's stream needs to know of its subscription, and of itself. */
export interface Admission {
  /** Missing or null if the worker does not number its streams. */
  readonly stream?: WorkerStream | null;
  /** The value of the header `seriatim-worker-slots`. Missing or null if there is none. */
  readonly slots?: number | null;
  readonly steps: boolean;
  /** Gives the current lease time. */
  readonly leaseMilliseconds: () => number;
  /** True if the node has no quorum, and can't reach the partition's leader. */
  readonly isCutOffFrom: (partition: number) => boolean;
}

/** The node's API, as one worker may call it. */
export interface WorkHost {
  /** The node's id. */
  readonly node: number;
  /** Called before each request of the worker is handled. */
  onRequest?(): void;
  /** Rejects if the worker can't start. */
  admit(open: WorkOpen): Promise<Admission>;
  answer<Name extends keyof SmallCalls>(
    name: Name,
    request: SmallCalls[Name][0],
    timeoutMilliseconds: number,
  ): Promise<SmallCalls[Name][1]>;
  /** Opens a Consume stream, which the node relays if it names another node. */
  consume(wire: WorkWire): { take(request: Buffer): void; gone(): void };
}
