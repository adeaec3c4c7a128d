import { Cluster, type Consumer, SeriatimError } from '@seriatim/client';
import { withClient } from '../options/clients.ts';
import type { TopicOptions } from '../options/usage.ts';
import { lineOf } from '../output/message-line.ts';
import { note, type Terminal, write } from '../output/terminal.ts';
import { safe } from '../output/text.ts';
import { IdleWatch } from './idle-watch.ts';

/** Options of `consume`. */
export interface ConsumeCommandOptions extends TopicOptions {
  readonly subscription: string;
  readonly consumer?: string;
  /**
   * The command ends after this many milliseconds without a message, while every partition is
   * served.
   */
  readonly untilIdle?: number;
  readonly withId?: boolean;
  readonly max?: number;
}

/** `consume`: messages of a subscription as NDJSON, each acknowledged when its line is written. */
export async function consume(terminal: Terminal, options: ConsumeCommandOptions): Promise<void> {
  const { topic, subscription, consumer: name } = options;
  await withClient(Cluster)(options, async (cluster, call) => {
    const consumer = cluster.consumer({ topic, subscription, name, ...call });
    noteTroubles(terminal, consumer);
    const callOff = terminal.onInterrupt?.(() => consumer.stop());
    try {
      await print(terminal, cluster, consumer, options);
    } catch (error) {
      if (!(error instanceof SeriatimError && error.code === 'INVALID_SUBSCRIPTION')) throw error;
      const message = `subscription "${subscription}" has steps, so only its handlers can consume it; use another subscription to see the messages`;
      throw new SeriatimError(error.code, message);
    } finally {
      callOff?.();
      await consumer.close();
    }
  });
}

/**
 * Reports problems on stderr. If a stream fails repeatedly for the same reason, it is reported
 * once.
 */
function noteTroubles(terminal: Terminal, consumer: Consumer): void {
  const told = new Map<string, string>();
  // Otherwise the consumer reports these too.
  for (const name of ['connected', 'disconnected'] as const) consumer.events.on(name, () => {});
  consumer.events.on('partial', ({ missingPartitions, error }) => {
    const what = `no messages from partition ${missingPartitions.join(', ')}`;
    note(terminal, `${what}, trying again: ${error.code}: ${error.message}`);
  });
  consumer.events.on('complete', () => note(terminal, 'all partitions are served again'));
  consumer.events.on('leaseLost', ({ group, code }) =>
    note(terminal, `lost group "${safe(group)}": ${code}`),
  );
  consumer.events.on('attached', ({ address }) => told.delete(address));
  consumer.events.on('streamError', ({ address, error }) => {
    if (told.get(address) === error.code) return;
    told.set(address, error.code);
    const where = address === '' ? 'the cluster' : address;
    note(terminal, `no stream to ${where}, trying again: ${error.code}: ${error.message}`);
  });
}

async function print(
  terminal: Terminal,
  cluster: Cluster,
  consumer: Consumer,
  options: ConsumeCommandOptions,
): Promise<void> {
  const { untilIdle, max = Number.POSITIVE_INFINITY, timeout } = options;
  const idleness = new Idleness(terminal, cluster, consumer);
  const watch = untilIdle === undefined ? null : idleness.watch(untilIdle, timeout);
  let count = 0;
  try {
    for await (const message of consumer) {
      watch?.busy();
      const { generation, routeEpoch, epoch, counter } = message.token;
      const token = `${generation}.${routeEpoch}.${epoch}.${counter}`;
      const id = options.withId && { messageId: message.messageId };
      await write(terminal.stdout, lineOf(message, { attempt: message.attempt, token, ...id }));
      message.ack();
      if (++count >= max) break;
      watch?.waiting();
    }
  } finally {
    watch?.stop();
  }
  if (idleness.failure !== null) throw idleness.failure;
}

/** Stops a consumer when no messages are left for it. */
class Idleness {
  readonly #terminal: Terminal;
  readonly #cluster: Cluster;
  readonly #consumer: Consumer;
  #unsettled = 0;
  /** Set if the consumer was stopped although messages may be left. */
  failure: Error | null = null;

  constructor(terminal: Terminal, cluster: Cluster, consumer: Consumer) {
    this.#terminal = terminal;
    this.#cluster = cluster;
    this.#consumer = consumer;
  }

  watch(idleMilliseconds: number, patienceMilliseconds: number): IdleWatch {
    const { events, topic } = this.#consumer;
    const watch = new IdleWatch({
      idleMilliseconds,
      patienceMilliseconds,
      partitions: () => this.#cluster.view.partitions(topic),
      confirm: () => this.#ask(patienceMilliseconds),
      over: (failure) => this.#over(failure),
    });
    events.on('attached', ({ partition, address }) => watch.attached(partition, address));
    events.on('detached', ({ partition, address }) => watch.detached(partition, address));
    return watch;
  }

  /**
   * Asks each partition's leader, because a stream stays open for a moment after its node hangs or
   * is cut off. Returns the problem, or null.
   */
  async #ask(timeoutMilliseconds: number): Promise<string | null> {
    const { topic, subscription } = this.#consumer;
    try {
      const { admin } = this.#cluster;
      const { partitions } = await admin.subscriptions.get(topic, subscription, {
        timeout: timeoutMilliseconds,
        topGroups: 0,
      });
      this.#unsettled = partitions.reduce((sum, partition) => sum + partition.unsettled, 0);
      const silent = partitions.find(({ code, consumers }) => code !== '' || consumers === 0);
      if (silent === undefined) return null;
      return `partition ${silent.partition}: ${silent.code || 'its leader does not serve this consumer yet'}`;
    } catch (error) {
      return error instanceof Error ? error.message : String(error);
    }
  }

  #over(failure: Error | null): void {
    this.failure = failure;
    this.#consumer.stop();
    if (failure !== null || this.#unsettled === 0) return;
    const text = `idle; ${this.#unsettled} messages are not settled: their groups are held by other consumers, delayed, paused or parked`;
    note(this.#terminal, text);
  }
}
