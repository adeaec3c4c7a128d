import { Cluster, OrderedProducer } from '@seriatim/client';
import { requestFromJson, SUBSCRIPTION_START_EARLIEST } from '@seriatim/protocol';
import type { Random } from '../simulation/random.ts';
import { clientPorts } from './cut-transport.ts';
import type { SimulatedCluster } from './simulated-cluster.ts';
import { TOPIC } from './topic-cluster.ts';

/** SDK clients. They send 1, 2, 3, … to each group, so each value must equal its sequence. */
export class CountingClients {
  /** The last acknowledged value of each group. */
  readonly sent: Map<string, number> = new Map();
  readonly #world: SimulatedCluster;
  readonly #random: Random;
  readonly #cluster: Cluster;
  readonly #producer: OrderedProducer;
  readonly #sending: Promise<unknown>[] = [];
  #stopped = false;

  constructor(world: SimulatedCluster, random: Random) {
    this.#world = world;
    this.#random = random;
    this.#cluster = new Cluster({ ...clientPorts(world, world.processes.keys(), random), quiet: true });
    this.#producer = new OrderedProducer({ cluster: this.#cluster });
  }

  /** Sends to one more group until {@link stop}. */
  addGroup(): void {
    this.#sending.push(this.#send(`group-${this.#sending.length}`).catch((error) => this.#fail(error)));
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await Promise.all(this.#sending);
  }

  /** Consumes from the beginning. The result tells whether all that was sent has arrived. */
  async consume(name: string): Promise<() => boolean> {
    const fields = { topic: TOPIC, name, start: SUBSCRIPTION_START_EARLIEST };
    const request = requestFromJson('CreateSubscription', JSON.stringify(fields));
    await this.#world.call(({ answer }, deadline) =>
      answer('CreateSubscription', request as never, deadline),
    );
    const consumer = this.#cluster.consumer({ topic: TOPIC, subscription: name, name });
    for (const event of ['connected', 'partial', 'disconnected', 'leaseLost'] as const)
      consumer.events.on(event, () => {});
    const seen = new Map<string, number>();
    const run = async (): Promise<void> => {
      for await (const message of consumer) {
        const { group, sequence, value } = message;
        const last = seen.get(group) ?? 0;
        if (sequence > last + 1 || Number(value.toString()) !== sequence) {
          this.#fail(
            `${group}: value ${Number(value.toString())} with sequence ${sequence} came after ${last}`,
          );
        }
        seen.set(group, Math.max(last, sequence));
        message.ack();
      }
    };
    run().catch((error) => this.#fail(error));
    return () => [...this.sent].every(([group, last]) => seen.get(group) === last);
  }

  async #send(group: string): Promise<void> {
    for (let value = 1; !this.#stopped; value++) {
      const messages = [{ group, value: `${value}`.padEnd(300) }];
      const [receipt] = await this.#producer.send(TOPIC, messages, { timeout: 600_000 });
      if (receipt?.sequence !== value)
        this.#fail(`${group}: value ${value} got sequence ${receipt?.sequence}`);
      this.sent.set(group, value);
      await this.#world.scheduler.sleep(this.#random.exponential(1_500));
    }
  }

  #fail(error: unknown): void {
    this.#world.faults.push(`client: ${error}`);
  }
}
