import { setTimeout } from 'node:timers/promises';
import { Injectable, type OnApplicationBootstrap, type OnModuleDestroy } from '@nestjs/common';
import { Cluster, type ConsumedMessage, OrderedProducer } from 'seriatim';

/** Handles the messages of `orders` while the application runs. */
@Injectable()
export class BillingWorker implements OnApplicationBootstrap, OnModuleDestroy {
  private readonly stopping = new AbortController();
  private running = Promise.resolve();

  constructor(
    private readonly cluster: Cluster,
    private readonly producer: OrderedProducer,
  ) {}

  /** Nest calls this hook when all providers are ready, so the handler may use them. */
  onApplicationBootstrap(): void {
    // `run` resolves only at shutdown, so do not await it here. If it fails before, the unhandled
    // rejection ends the process. That is better than an application without its worker.
    this.running = this.cluster
      .consumer({ topic: 'orders', subscription: 'billing' })
      .run((message) => this.handle(message), { signal: this.stopping.signal });
  }

  /** Nest calls this hook first at shutdown. Running handlers can still send. */
  async onModuleDestroy(): Promise<void> {
    this.stopping.abort();
    await this.running;
  }

  /** Put your own work here. */
  private async handle({ group, value }: ConsumedMessage): Promise<void> {
    await setTimeout(10);
    await this.producer.send('invoices', { group, value });
  }
}
