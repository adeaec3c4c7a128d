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

/** The node's API, as one worker may call it. */
export interface WorkHost {
  /** Rejects if the worker can't start. The result tells the subscription's current lease time. */
  admit(open: WorkOpen): Promise<() => number>;
  answer<Name extends keyof SmallCalls>(
    name: Name,
    request: SmallCalls[Name][0],
    timeoutMilliseconds: number,
  ): Promise<SmallCalls[Name][1]>;
  /** Opens a Consume stream, which the node relays if it names another node. */
  consume(wire: WorkWire): { take(request: Buffer): void; gone(): void };
}
