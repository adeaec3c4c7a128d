import { pause } from '../../../../scripts/lib/node-process.mjs';
import { withoutConnectionLines } from '../without-connection-lines.ts';
import { FloodClient } from './flood-client.ts';

export const QUIET = 'quiet';
const PAUSE_MILLISECONDS = 200;

/**
 * The neighbour of a flood. Its consumer has a backlog, so it must go on even while sends are
 * refused. It gets each message only after it has settled the one before.
 */
export class QuietTopic {
  readonly client: FloodClient;
  /** The highest sequence that the consumer has got. */
  handled = 0;
  #handledAt = performance.now();
  #longestWait = 0;

  constructor(endpoints: readonly string[]) {
    this.client = new FloodClient(endpoints, QUIET);
  }

  /** The longest time without a new message, in milliseconds. */
  get longestWait(): number {
    return Math.max(this.#longestWait, performance.now() - this.#handledAt);
  }

  /** The backlog lasts for `milliseconds`. */
  async start(milliseconds: number): Promise<void> {
    const { client } = this;
    await client.cluster.admin.topics.create({ name: QUIET, partitions: 1 });
    await client.cluster.admin.subscriptions.create({ topic: QUIET, name: QUIET });
    const producer = client.producer();
    const message = { group: QUIET, value: 'q' };
    await producer.send(
      QUIET,
      Array.from({ length: milliseconds / PAUSE_MILLISECONDS }, () => message),
    );
    this.#handledAt = performance.now();
    const consumer = client.own(
      withoutConnectionLines(
        client.cluster.consumer({ topic: QUIET, subscription: QUIET, groupMessagesMax: 1 }),
      ),
    );
    consumer
      .run(({ sequence }) => {
        this.#note(sequence);
        if (producer.pendingMessages === 0) void client.count([producer.send(QUIET, message)]);
        return pause(PAUSE_MILLISECONDS);
      })
      .catch(client.noteError);
  }

  #note(sequence: number): void {
    if (sequence <= this.handled) return;
    if (sequence > this.handled + 1) this.client.failure = `message ${sequence} came after ${this.handled}`;
    this.handled = sequence;
    this.#longestWait = this.longestWait;
    this.#handledAt = performance.now();
  }
}
