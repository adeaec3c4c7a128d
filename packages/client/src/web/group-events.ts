import { parsePosition } from '@seriatim/protocol';
import { eventBlock, valueField } from '@seriatim/protocol/event-stream';
import { SeriatimError, toSeriatimError } from '../contracts/error.ts';
import type { Identified, StoredMessage } from '../contracts/record.ts';
import type { Reader, ReadOptions } from '../reader/reader.ts';
import { fitting, writeValue } from '../typed/json-value.ts';
import type { EventResponse } from './event-response.ts';

type EventData = (message: Identified<StoredMessage>) => unknown;
type GroupRead = Pick<ReadOptions, 'topic' | 'last'> & {
  readonly group: string;
  readonly after?: string | undefined;
};

const BEGINNING = '0:0';

const storedData: EventData = ({ sequence, routeEpoch, timestamp, value }) => ({
  sequence,
  routeEpoch,
  timestamp,
  ...valueField(value),
});

/** Turns the read of a group into the events of one visitor. */
export class GroupEvents {
  readonly #reader: Reader;
  readonly #response: EventResponse;
  readonly #onSkipped: (error: SeriatimError) => void;
  readonly #dataOf: EventData;
  /** The last id that this response has sent. */
  #sentId: string | undefined;
  /** Removed messages whose event waits for the position after them. */
  #removedMessages = 0;

  constructor(
    reader: Reader,
    response: EventResponse,
    onSkipped: (error: SeriatimError) => void,
    dataOf: EventData = storedData,
  ) {
    this.#reader = reader;
    this.#response = response;
    this.#onSkipped = onSkipped;
    this.#dataOf = dataOf;
  }

  /** Runs until the response is over or the read fails. `after` may be any text. */
  async serve({ topic, group, after, last }: GroupRead): Promise<void> {
    if (after === undefined || isGroupPosition(after)) {
      try {
        return await this.#follow({ topic, group, ...(after === undefined ? { last } : { after }) });
      } catch (error) {
        const hasHistory = (this.#sentId ?? after ?? BEGINNING) !== BEGINNING;
        // No node reports a reset while the topic is gone.
        if (!(hasHistory && error instanceof SeriatimError && error.code === 'UNKNOWN_TOPIC')) throw error;
      }
    }
    await this.#send('reset', BEGINNING, { reason: 'replaced' });
    await this.#follow({ topic, group });
  }

  async #follow(read: GroupRead): Promise<void> {
    const messages = this.#reader.read({
      ...read,
      signal: this.#response.signal,
      onReset: ({ reason, position }) => this.#send('reset', position, { reason }),
      onRemoved: (count) => {
        this.#removedMessages += count;
      },
      onPosition: async (position) => {
        await this.#sendGap(position);
        if (position !== this.#sentId) await this.#send('position', position, {});
      },
    });
    for await (const message of messages) {
      if (!this.#response.isOpen) return;
      await this.#sendMessage(message as Identified<StoredMessage>);
    }
  }

  /** A failure must not end the stream, because each new stream would fail at the same message. */
  async #sendMessage(message: Identified<StoredMessage>): Promise<void> {
    const { topic, group, sequence, position = null } = message;
    try {
      const data = await this.#response.whileOpen(this.#dataOf(message));
      if (data !== undefined && data !== null)
        await this.#send('message', position, fitting(writeValue(data), 'its result'));
    } catch (cause) {
      const which = `message ${sequence} of group ${JSON.stringify(group)} in topic "${topic}"`;
      const text = `skipped ${which}, because "data" failed: ${toSeriatimError(cause).message}`;
      const details = { topic, group, sequence };
      this.#onSkipped(new SeriatimError('INVALID_MESSAGE', text, { details, cause }));
      await this.#send('skipped', position, { sequence });
    }
  }

  async #sendGap(id: string): Promise<void> {
    const removedMessages = this.#removedMessages;
    this.#removedMessages = 0;
    if (removedMessages > 0) await this.#send('gap', id, { removedMessages });
  }

  #send(...[type, id, data]: Parameters<typeof eventBlock>): Promise<void> {
    this.#sentId = id ?? this.#sentId;
    return this.#response.write(eventBlock(type, id, data));
  }
}

function isGroupPosition(text: string): boolean {
  const position = parsePosition(text.includes(':') ? text : `0:${text}`);
  return position !== null && position.partition === undefined;
}
