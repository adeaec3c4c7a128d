/**
 * The lines between the runner and a driver (test/conformance/README.md). A driver passes no option
 * that a command does not name, because the scenarios test the client's defaults.
 */
import { z } from 'zod';
import type { RiskName } from './values/risks.ts';
import type { ValueName } from './values/values.ts';

/**
 * Creates one client and one producer, and waits for no node. It is the first command. If it comes
 * again, close the old client first, and ignore errors from that.
 */
export interface Connect {
  readonly op: 'connect';
  readonly endpoints: readonly string[];
  /** Without TLS, it goes to a loopback address in plain text. */
  readonly token?: string;
  /** Turns TLS on. Pass the path to the client, because one scenario replaces the file. */
  readonly caFile?: string;
  readonly sendTimeoutMs?: number;
  /** The client gets a token supplier that reads this file each time. */
  readonly tokenFile?: string;
  readonly producerName?: string;
  /** The size of the producer's buffer. */
  readonly bufferBytes?: number;
}

/** One asynchronous send. Write `queued` when the client's function has returned or thrown. */
export interface Send {
  readonly op: 'send';
  readonly topic: string;
  readonly group: string;
  readonly values: readonly string[];
  /** The number of messages that the group must have before this send. */
  readonly expectedSequence?: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly traceparent?: string;
  /** Each name comes once. A send without values has exactly one change. */
  readonly timers?: readonly TimerChange[];
  readonly sendId?: string;
  readonly independent?: true;
  /** Use the form that waits for space in the buffer, and read no further line until it returns. */
  readonly wait?: true;
  /** Each value is the text `{"n":INTEGER}`, and goes through the client's JSON codec. */
  readonly json?: true;
}

export interface TimerChange {
  readonly name: string;
  readonly cancel?: true;
  /** Only in `finish`. */
  readonly shared?: true;
  readonly afterMs?: number;
  readonly atMs?: number;
  readonly value?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** Starts a worker. Answer when it has ended. Another `work` can follow. */
export interface Work {
  readonly op: 'work';
  readonly topic: string;
  readonly subscription: string;
  readonly concurrency: number;
  readonly messagesPerTask: number;
  readonly taskTimeoutMs?: number;
  /** The time limit of `stop`. When it is over, the answer is `ok` or the error DEADLINE. */
  readonly stopTimeoutMs?: number;
  readonly steps?: true;
  /** Messages, states and replies go through the client's JSON codec. */
  readonly json?: true;
  /** A cancelled handler writes `cancelled`, but still waits for `finish`. */
  readonly ignoresCancel?: true;
  /**
   * The handler writes no event, and records each message for `handled`. It fails if the attempt
   * is 1 and the value begins with `fail`.
   */
  readonly fast?: true;
  /**
   * The handler gets up to this many messages of any groups. It writes no event, and records each
   * call for `batches`. It fails if one of its values is `bad`.
   */
  readonly batch?: number;
}

/** Ends the handler of a task. Ignore an unknown task. */
export interface Finish {
  readonly op: 'finish';
  readonly task: number;
  readonly outcome: 'done' | 'fail' | 'reject' | 'postpone';
  readonly postponeMs?: number;
  readonly reason?: string;
  readonly doneMessages?: number;
  /** The handler records these effects first, whatever its outcome. An empty state clears it. */
  readonly state?: string;
  /** With `json`: the handler stores `state` with `replace`, and not with `set`. */
  readonly replaces?: true;
  readonly emits?: readonly { readonly topic: string; readonly group: string; readonly value: string }[];
  readonly timers?: readonly TimerChange[];
  readonly reply?: string;
  /**
   * The handler makes its rejection or postponement the cause of another error, and puts that into
   * the language's group of errors (in Java, a `CompletionException`).
   */
  readonly wrapped?: true;
  /**
   * The handler first calls `/grpc.health.v1.Health/Check` here, with its own context, on a
   * separate channel without TLS. It ignores the result.
   */
  readonly callAddress?: string;
  /**
   * The step first calls this group of its own topic and subscription, with the value `inner`, and
   * waits for the reply. If the call fails, the handler fails with its error.
   */
  readonly callGroup?: string;
}

/** A subscription. */
interface Place {
  readonly topic: string;
  readonly subscription: string;
}

/** A group of a subscription. */
interface GroupPlace extends Place {
  readonly group: string;
}

/** A reply that its step has marked as a refusal is the error REFUSED. */
export interface Call extends GroupPlace {
  readonly op: 'call';
  readonly value: string;
  readonly sendId?: string;
  readonly timeoutMs: number;
}

/**
 * Write the event `message` for each message, and then the answer. It has at most one of `from`,
 * `fromMs`, `after`, `position` and `last`; without one, begin at the earliest message.
 */
export interface Read {
  readonly op: 'read';
  readonly topic: string;
  /** Without it, read the whole topic. Pass an empty one on as a group. */
  readonly group?: string;
  readonly from?: 'latest';
  readonly fromMs?: number;
  readonly after?: { readonly routeEpoch: number; readonly sequence: number };
  /** Begin after the message that had this `position`. It comes only with `resets`. */
  readonly position?: string;
  readonly last?: number;
  /**
   * Listen for resets: write the event `reset` for each, and give each message its `position`.
   * Otherwise use the plain read, which fails at a break.
   */
  readonly resets?: true;
  /** Follow, and end after this many messages. Without it, the read ends at the present end. */
  readonly follow?: number;
}

/** Milliseconds, where 0 means off, or the client's own name for a time without an end. */
export type RetryFor = number | 'forever';

/** A call that shows or changes topics, subscriptions, groups or states. */
export type AdminQuestion =
  | {
      readonly op: 'createTopic';
      readonly topic: string;
      readonly partitions: number;
      readonly retentionMs?: number;
    }
  | { readonly op: 'listTopics' }
  | { readonly op: 'describeTopic' | 'deleteTopic' | 'listSubscriptions'; readonly topic: string }
  | (Place & { readonly op: 'createSubscription'; readonly retryFor?: RetryFor })
  | (Place & { readonly op: 'alterSubscription'; readonly retryFor: RetryFor })
  | (Place & { readonly op: 'describeSubscription' | 'deleteSubscription' })
  | (Place & { readonly op: 'listParked' | 'listWaiting' })
  | (Place & { readonly op: 'listStates'; readonly prefix: string })
  | (GroupPlace & { readonly op: 'state'; readonly json?: true })
  | (GroupPlace & { readonly op: 'explain' })
  | (GroupPlace & { readonly op: 'resolve'; readonly resolution: 'retry' | 'skip' })
  | (GroupPlace & { readonly op: 'rewind'; readonly sequence: number })
  | (GroupPlace & { readonly op: 'cancel'; readonly upTo: number })
  | { readonly op: 'deleteGroup'; readonly topic: string; readonly group: string };

/**
 * `writeValue` sends the driver's literal through a typed topic. `readValue` reads the group's one
 * message in the same way, and compares it with the literal. A decimal must have the same scale,
 * and a time the same offset. An unset list or map equals an empty one. A value that the client
 * refuses is the error INVALID_MESSAGE or DECODE.
 */
export interface NamedValue {
  readonly op: 'writeValue' | 'readValue';
  readonly topic: string;
  readonly group: string;
  readonly name: ValueName | RiskName;
}

/** The message of a {@link Deposit}. */
export interface Payment {
  readonly cents: number;
  readonly by: string;
  readonly reversesNotes: boolean;
}

/**
 * Runs a typed worker for one {@link Payment}, and stops it gracefully, even if the step fails.
 *
 * - The older state is `{ cents, owner: { name }, cards, lines, notes }`. `cards` is a map from text
 *   to `{ count }`, `lines` a list of `{ id, count }`, and `notes` a list of `{ text, count }`.
 * - The newer one also has `owner.email`, `frozen` (boolean), `ledger` (int64), `rate` (decimal),
 *   `opened` (time with offset), and an optional text `label` in each card, line and note.
 *
 * The step adds `cents` to those of the state. An entry's name is its key, `id` or `text`. In each of
 * the three collections, the step:
 *
 * 1. adds 1 to the count of `main`, and removes the entry `by`;
 * 2. appends an entry whose name is `by` with a `+` after it, and whose count is `cents`. The newer
 *    worker gives it the label `by`.
 *
 * Then it reverses `lines`, and with `reversesNotes` also `notes`.
 */
export interface Deposit extends Place {
  readonly op: 'deposit';
  readonly shape: 'older' | 'newer';
}

/** A command of the family `values`. */
export type ValueQuestion = (NamedValue | Deposit) & {
  /** Only for Python's driver: declare the types as models, and not as dataclasses. */
  readonly variant?: 'pydantic';
};

/** A command that gets an id and an answer. */
export type Question =
  | Connect
  | Send
  | Work
  | Call
  | Read
  | AdminQuestion
  | ValueQuestion
  | (Place & { readonly op: 'reply'; readonly receipt: CallReceipt; readonly timeoutMs: number })
  | { readonly op: 'resumeGroup' | 'position'; readonly topic: string; readonly group: string }
  | { readonly op: 'flush' | 'close' | 'status' };

/** A command without an answer. `stop` stops the worker gracefully. */
export type Order = Finish | { readonly op: 'stop' };

const count = z.int().nonnegative();
const flag = z.boolean().nullish();

const HANDLED = z.object({ group: z.string(), value: z.string(), sequence: count, attempt: count });

const CALL_RECEIPT = z.object({
  group: z.string(),
  partition: count,
  offset: count,
  sequence: count,
  routeEpoch: count,
});

export const ANSWER = z.discriminatedUnion('ok', [
  z.object({
    id: count,
    ok: z.literal(true),
    receipts: z
      .array(z.object({ partition: count, offset: count, sequence: count, duplicate: flag }))
      .nullish(),
    /** `send` that only cancels a timer. Leave it out if the client does not know. */
    cancelled: flag,
    /** `close`, which has no time limit and is always `ok`: the client reported lost sends. */
    lost: flag,
    /** `call` and `reply`. */
    reply: z.string().nullish(),
    /**
     * `position`: last sequence. `describeTopic`: partitions. `rewind`: repeated messages. `cancel`:
     * cancelled messages.
     */
    count: count.nullish(),
    /** `describeSubscription`. */
    retryFor: count.or(z.literal('forever')).nullish(),
    /** The lists of topics, subscriptions and groups. */
    names: z.array(z.string()).nullish(),
    /**
     * `state`: the text. `explain`: the group's status in lower case, such as `parked`. `status`:
     * `connected`, `partial` or `disconnected`.
     */
    state: z.string().nullish(),
    /** `listStates`: of all pages. */
    states: z.array(z.object({ group: z.string(), state: z.string() })).nullish(),
    /** `explain`. */
    why: z.string().nullish(),
    /** `status`. */
    missingPartitions: z.array(count).nullish(),
    /** `readValue`. `shown` is any text that shows people what the client has read. */
    equal: flag,
    shown: z.string().nullish(),
    /** `work` with `fast`. */
    handled: z.array(HANDLED).nullish(),
    /** `work` with `batch`: the messages of each call. */
    batches: z.array(z.array(HANDLED.extend({ messageId: z.string() }))).nullish(),
  }),
  z.object({
    id: count,
    ok: z.literal(false),
    code: z.string(),
    outcome: z.enum(['not-applied', 'unknown']),
    message: z.string(),
    /** `call` and `reply`, if the message is stored. */
    receipt: CALL_RECEIPT.nullish(),
    /** `call` and `reply`: why the group waits. */
    reason: z.string().nullish(),
    /** `NO_REPLY` and `CANCELLED`. */
    stepOutcome: z.enum(['committed', 'not-committed', 'unknown']).nullish(),
    /** `ID_REUSED`. */
    firstReceipt: CALL_RECEIPT.nullish(),
  }),
]);

export const EVENT = z.discriminatedUnion('event', [
  z.object({ event: z.literal('queued'), id: count }),
  z.object({
    event: z.literal('cancelled'),
    task: count,
    /** The client has told the handler that a `cancel` of its message is the cause. */
    isMessageCancelled: flag,
  }),
  z.object({ event: z.literal('reset'), id: count, reason: z.string() }),
  z.object({
    event: z.literal('message'),
    id: count,
    group: z.string(),
    value: z.string(),
    sequence: count,
    routeEpoch: count,
    messageId: z.string().nullish(),
    position: z.string().nullish(),
  }),
  z.object({
    event: z.literal('task'),
    /** Unique within the driver's process. */
    task: count,
    group: z.string(),
    attempt: count,
    state: z.string().nullish(),
    /** Generation, route epoch, epoch and counter. */
    token: z.tuple([count, count, count, count]).readonly(),
    messages: z
      .array(
        z.object({
          value: z.string(),
          sequence: count,
          messageId: z.string().nullish(),
          headers: z.record(z.string(), z.string()).nullish(),
          traceparent: z.string().nullish(),
          timer: z.object({ name: z.string(), dueMs: count }).nullish(),
        }),
      )
      .min(1),
  }),
]);

export type Answer = z.infer<typeof ANSWER>;
export type CallReceipt = z.infer<typeof CALL_RECEIPT>;
export type DriverEvent = z.infer<typeof EVENT>;
export type Success = Extract<Answer, { ok: true }>;
export type ReadMessage = Extract<DriverEvent, { event: 'message' }>;
export type Task = Extract<DriverEvent, { event: 'task' }>;
