export interface Message {
  readonly group: string;
  readonly value: Uint8Array;
}

/** What the loads need of a topic in Seriatim, or of a stream in NATS. */
export interface Topic {
  /** Only for NATS: the index of the endpoint that leads the stream. */
  readonly leader?: number;
  /** Resolves when the system has acknowledged the message. */
  send(message: Message): Promise<unknown>;
  sendMany(messages: readonly Message[]): Promise<unknown>;
  subscribe(): Promise<{ readonly subscription: string; readonly leader?: number }>;
  /** Resolves when the system has the acknowledgements of this many messages. */
  consume(messages: number): Promise<void>;
  /** How many nodes lead a part of the topic. */
  leaders(): Promise<number>;
  delete(): Promise<void>;
}

export type CreateTopic = (name: string, partitions: number, isJson?: boolean) => Promise<Topic>;
