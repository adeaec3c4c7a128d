import { Cluster, type Consumer, OrderedProducer, Reader } from '@seriatim/client';
import { pause, until } from '../../scripts/lib/node-process.mjs';
import type { ProcessCluster } from './process-cluster.ts';

const TOPIC = 'orders';
/**
 * `LOAD_GROUPS=1000` sends single messages instead of ten to each group. Five nodes and these
 * clients can then use up two cores, and the gaps mostly show the wait for the CPU.
 */
const GROUPS = Number(process.env['LOAD_GROUPS'] ?? 100);
const SEND_MESSAGES = 1_000;
const VALUE_BYTES = 100;
const TICK_MILLISECONDS = 20;

/** What the users of the SDK saw. */
export interface CheckedReport {
  readonly sent: number;
  readonly perSecond: number;
  /** Errors, and messages that were lost, stored twice or out of order. The first ten. */
  readonly wrong: readonly string[];
  /** Deliveries that the consumer got again. A killed leader may cause them. */
  readonly redelivered: number;
  /** The longest time in which one group got no acknowledgement. */
  readonly longestGapMs: number;
}

/**
 * Produces at a fixed rate, and consumes. Each value holds the sequence that it must get. The
 * clients know only the endpoints that the cluster had at the beginning.
 */
export class CheckedLoad {
  readonly topic: string = TOPIC;
  readonly #cluster: Cluster;
  readonly #consumer: Consumer;
  readonly #wrong: string[] = [];
  readonly #open = new Set<Promise<unknown>>();
  readonly #start = performance.now();
  readonly #timer: NodeJS.Timeout;
  #acknowledgedAt = performance.now();
  #longestGap = 0;
  #sent = 0;
  #consumed = 0;
  #redelivered = 0;

  static async start(nodes: ProcessCluster, perSecond: number): Promise<CheckedLoad> {
    await nodes.admin.topics.create({ name: TOPIC });
    await nodes.cluster.admin.subscriptions.create({ topic: TOPIC, name: 'check' });
    const load = new CheckedLoad(nodes.endpoints, perSecond);
    await Promise.all([pause(3_000), load.progress()]);
    // The first messages wait for their routes, and for code that is not compiled yet.
    load.#longestGap = 0;
    return load;
  }

  private constructor(endpoints: readonly string[], perSecond: number) {
    this.#cluster = new Cluster({ endpoints });
    this.#consumer = this.#cluster.consumer({ topic: TOPIC, subscription: 'check' });
    this.#consume().catch((error) => this.#wrong.push(`consumer: ${error}`));
    const producer = new OrderedProducer({ cluster: this.#cluster });
    this.#timer = setInterval(() => {
      while (this.#sent < ((performance.now() - this.#start) * perSecond) / 1_000) this.#send(producer);
    }, TICK_MILLISECONDS).unref();
  }

  /** Waits until the consumer has got more messages than were sent before this call. */
  progress(): Promise<void> {
    const target = this.#sent + SEND_MESSAGES;
    return until('further deliveries', 60_000, () => this.#consumed >= target || this.#wrong.length > 0);
  }

  /** Ends the load, waits for the consumer, and reads the whole topic. */
  async stop(): Promise<CheckedReport> {
    clearInterval(this.#timer);
    await Promise.all(this.#open);
    const sent = this.#sent;
    const perSecond = Math.round((sent * 1_000) / (performance.now() - this.#start));
    await until(
      'the consumer gets everything',
      60_000,
      () => this.#consumed === sent || this.#wrong.length > 0,
    );
    await this.#consumer.close();
    const last = new Map<string, number>();
    let read = 0;
    for await (const message of new Reader({ cluster: this.#cluster }).read({
      topic: TOPIC,
      untilEnd: true,
    })) {
      if (this.#isNext(last, message)) read++;
      else this.#wrong.push(`${message.group}: ${message.sequence} is stored twice`);
    }
    if (read !== sent) this.#wrong.push(`${sent} were sent, ${read} are stored`);
    this.#cluster.close();
    const longestGapMs = Math.round(this.#longestGap);
    return { sent, perSecond, wrong: this.#wrong.slice(0, 10), redelivered: this.#redelivered, longestGapMs };
  }

  /** Sends to all groups in one call. So a pause of any partition delays the answer. */
  #send(producer: OrderedProducer): void {
    const messages = Array.from({ length: SEND_MESSAGES }, () => {
      const value = Buffer.allocUnsafe(VALUE_BYTES).fill(0);
      value.writeUInt32LE(Math.floor(this.#sent / GROUPS) + 1);
      return { group: `g-${this.#sent++ % GROUPS}`, value };
    });
    const sending = producer
      .send(TOPIC, messages)
      .catch((error) => this.#wrong.push(`producer: ${error}`))
      .then(() => {
        this.#longestGap = Math.max(this.#longestGap, performance.now() - this.#acknowledgedAt);
        this.#acknowledgedAt = performance.now();
        this.#open.delete(sending);
      });
    this.#open.add(sending);
  }

  async #consume(): Promise<void> {
    const last = new Map<string, number>();
    for await (const message of this.#consumer) {
      if (this.#isNext(last, message)) this.#consumed++;
      else this.#redelivered++;
      message.ack();
    }
  }

  #isNext(
    last: Map<string, number>,
    { group, sequence, value }: { group: string; sequence: number; value: Buffer },
  ): boolean {
    const before = last.get(group) ?? 0;
    if (sequence > before + 1 || value.readUInt32LE() !== sequence) {
      this.#wrong.push(`${group}: value ${value.readUInt32LE()} with sequence ${sequence} after ${before}`);
    }
    last.set(group, Math.max(before, sequence));
    return sequence > before;
  }
}
