import { Buffer } from 'node:buffer';
import {
  DEFAULT_LIMITS,
  decodeProduceResponse,
  encodeMessage,
  type MessageContent,
  messageSize,
  RefusalError,
  WireWriter,
  writeProduceRequest,
} from '@seriatim/protocol';
import { ClusterClient } from '../connection/cluster-client.ts';
import type { CallOptions } from '../connection/cluster-connection.ts';
import {
  abortSignal,
  fromDigits,
  optional,
  options as optionsOf,
  wholeNumber,
} from '../contracts/arguments.ts';
import { toSeriatimError, UnreachableError } from '../contracts/error.ts';
import { type MessageInput, readMessages } from '../contracts/message-input.ts';
import { RecentMap } from '../runtime/recent-map.ts';
import { topicName } from './producer-core.ts';
import { optionalTimeout } from './send-intake.ts';
import { sendChannel, traceSend } from './traced-send.ts';

/**
 * Where the messages of one call are stored: from `baseOffset` on, without gaps, in the order of
 * the call.
 */
export interface PartitionReceipt {
  readonly partition: number;
  readonly baseOffset: number;
  readonly messages: number;
  /** The broker's time, milliseconds since 1970-01-01 UTC. */
  readonly timestamp: number;
}

/** A node passes a request on to the leader, so no answer shows that the leader has changed. */
const REFRESH_MILLISECONDS = 5_000;
const NO_GROUP: Buffer = Buffer.alloc(0);
const WITHOUT_GROUP = { shared: { group: undefined } };
const partitionNumber = wholeNumber(0, 0xffff_ffff);
const callOptions = optionsOf<CallOptions>({
  timeout: optionalTimeout,
  signal: optional(abortSignal),
});

/**
 * Sends messages without a group to a named partition, each call as one request: all of it is
 * stored or none. The broker can't recognise a retry, so the client retries only if the messages
 * are certainly not stored.
 */
export class PartitionProducer extends ClusterClient {
  /** When this producer last asked for the leaders of each topic. */
  readonly #refreshedAt = new RecentMap<number>();

  /**
   * Copies the messages before it returns. Throws a SeriatimError; with outcome `unknown` the
   * messages may be stored.
   */
  async send(
    topic: string,
    partition: number,
    messages: readonly MessageContent[],
    options: CallOptions = {},
  ): Promise<PartitionReceipt> {
    topicName(topic, 'topic');
    const number = partitionNumber(fromDigits(partition), 'partition');
    const limits = callOptions(options, 'options');
    const isIterable = typeof messages === 'object' && Symbol.iterator in Object(messages);
    const copies = readMessages(isIterable ? [...messages] : messages, WITHOUT_GROUP);
    if (!sendChannel.hasSubscribers) return this.#send(topic, number, copies, limits);
    const trace = traceSend(topic, copies, DEFAULT_LIMITS.messageBytesMax, true);
    try {
      const receipt = await this.#send(topic, number, trace.messages, limits);
      trace.end((index) => ({ partition: number, offset: receipt.baseOffset + index }));
      return receipt;
    } catch (error) {
      trace.end(() => ({ error }));
      throw error;
    }
  }

  async #send(
    topic: string,
    partition: number,
    messages: readonly MessageInput[],
    options: CallOptions,
  ): Promise<PartitionReceipt> {
    const writer = new WireWriter(4096);
    for (const message of messages) encodeMessage(writer, message, NO_GROUP, messageSize(message, 0));
    writeProduceRequest(writer, { topic, partition });
    const request = writer.take();
    const leader = this.cluster.view.leader(topic, partition);
    const age = this.cluster.clock.now() - (this.#refreshedAt.get(topic) ?? Number.NEGATIVE_INFINITY);
    if (leader === undefined || age >= REFRESH_MILLISECONDS) this.#refresh(topic);
    const response = await this.cluster.retrying(
      'Produce',
      options,
      async ({ connection, timeoutMilliseconds }) => {
        try {
          return decodeProduceResponse(await connection.produce(request, timeoutMilliseconds));
        } catch (error) {
          if (doubtsLeader(error)) this.#refresh(topic);
          // A RefusalError would be retried, so this throws another error.
          if (error instanceof RefusalError && error.outcome === 'unknown') {
            throw toSeriatimError(error, { topic, partition });
          }
          throw error;
        }
      },
      leader,
    );
    const { baseOffset, messages: count, timestampMs: timestamp } = response;
    return { partition: response.partition, baseOffset, messages: count, timestamp };
  }

  #refresh(topic: string): void {
    this.#refreshedAt.set(topic, this.cluster.clock.now());
    void this.cluster.refresh(topic);
  }
}

function doubtsLeader(error: unknown): boolean {
  if (error instanceof UnreachableError) return true;
  return error instanceof RefusalError && (error.code === 'NO_LEADER' || Boolean(error.leaderAddress));
}
