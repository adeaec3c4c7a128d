/** The lines between the runner and a driver (docs/reference/protocol/conformance.md). */
import { z } from 'zod';

export interface Connect {
  readonly op: 'connect';
  readonly endpoints: readonly string[];
  readonly token?: string;
  readonly caFile?: string;
  readonly sendTimeoutMs?: number;
}

export interface Send {
  readonly op: 'send';
  readonly topic: string;
  readonly group: string;
  readonly values: readonly string[];
  readonly expectedSequence?: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly traceparent?: string;
  /** Each name comes once. A send without values has exactly one change. */
  readonly timers?: readonly TimerChange[];
}

export interface TimerChange {
  readonly name: string;
  readonly cancel?: true;
  readonly afterMs?: number;
  readonly atMs?: number;
  readonly value?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface Work {
  readonly op: 'work';
  readonly topic: string;
  readonly subscription: string;
  readonly concurrency: number;
  readonly messagesPerTask: number;
  readonly taskTimeoutMs?: number;
  readonly steps?: true;
}

export interface Finish {
  readonly op: 'finish';
  readonly task: number;
  readonly outcome: 'done' | 'fail' | 'reject' | 'postpone';
  readonly postponeMs?: number;
  readonly reason?: string;
  readonly doneMessages?: number;
  /** The handler records these effects first, whatever its outcome. An empty state clears it. */
  readonly state?: string;
  readonly emits?: readonly { readonly topic: string; readonly group: string; readonly value: string }[];
  readonly timers?: readonly TimerChange[];
}

/** A command that gets an id and an answer. */
export type Question =
  | Connect
  | Send
  | Work
  | { readonly op: 'createTopic'; readonly topic: string; readonly partitions: number }
  | { readonly op: 'createSubscription'; readonly topic: string; readonly subscription: string }
  | { readonly op: 'resumeGroup'; readonly topic: string; readonly group: string };

/** A command without an answer. */
export type Order = Finish | { readonly op: 'stop' };

const count = z.int().nonnegative();

export const ANSWER = z.discriminatedUnion('ok', [
  z.object({
    id: count,
    ok: z.literal(true),
    receipts: z.array(z.object({ partition: count, offset: count, sequence: count })).nullish(),
  }),
  z.object({
    id: count,
    ok: z.literal(false),
    code: z.string(),
    outcome: z.enum(['not-applied', 'unknown']),
    message: z.string(),
  }),
]);

export const EVENT = z.discriminatedUnion('event', [
  z.object({ event: z.literal('queued'), id: count }),
  z.object({ event: z.literal('cancelled'), task: count }),
  z.object({
    event: z.literal('task'),
    task: count,
    group: z.string(),
    attempt: count,
    state: z.string().nullish(),
    token: z.tuple([count, count, count, count]).readonly(),
    messages: z
      .array(
        z.object({
          value: z.string(),
          sequence: count,
          headers: z.record(z.string(), z.string()).nullish(),
          traceparent: z.string().nullish(),
          timer: z.object({ name: z.string(), dueMs: count }).nullish(),
        }),
      )
      .min(1),
  }),
]);

export type Answer = z.infer<typeof ANSWER>;
export type DriverEvent = z.infer<typeof EVENT>;
export type Task = Extract<DriverEvent, { event: 'task' }>;
