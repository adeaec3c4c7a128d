/**
 * What the benchmark tells a client process. Each command is one line of JSON on standard input,
 * and its answer is one line of JSON on standard output. KafkaClient.java reads those of bulk rows.
 */

/** Each caller waits for the acknowledgement of a call before it makes the next one. */
export interface CallersLoad {
  readonly type: 'callers';
  readonly callers: number;
  readonly messagesPerCall: number;
  /** `new` gives each message its own group. `known` goes round the groups of `open`. */
  readonly groups: 'new' | 'known';
  readonly bytes: number;
  readonly seconds: number;
}

/** Sends single messages to known groups on a schedule, whether or not earlier ones are stored. */
export interface RateLoad {
  readonly type: 'rate';
  readonly perSecond: number;
  readonly bytes: number;
  readonly seconds: number;
}

/** Handles and acknowledges the messages of `open`, through the subscription of `subscribe`. */
export interface ConsumeLoad {
  readonly type: 'consume';
}

export type Load = CallersLoad | RateLoad | ConsumeLoad;

/** Creates the topic, with messages in each group. Does nothing if the topic exists. */
export interface Open {
  readonly type: 'open';
  readonly partitions: number;
  readonly groups: number;
  /** The default is 1. The groups take turns. */
  readonly messagesPerGroup?: number;
  readonly bytes: number;
  /** A plain file of JSON lines. All loads send these, whatever groups and bytes they name. */
  readonly json?: string | undefined;
}

/** `subscribe` replaces the topic's subscription with one that starts at the first message. */
export type Command = { readonly topic: string } & (
  | Load
  | Open
  | { readonly type: 'subscribe' | 'leaders' | 'delete' }
);

export interface Answer {
  /** The messages that a load has stored or handled. */
  readonly messages?: number;
  readonly p99Milliseconds?: number;
  /** How many nodes lead partitions of the topic. */
  readonly leaders?: number;
  /** The name that `subscribe` has chosen. */
  readonly subscription?: string;
  /** Only for NATS: the index of the endpoint that leads the stream or the new consumer. */
  readonly leader?: number | undefined;
}
