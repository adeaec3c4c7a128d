import { type DynamicModule, Module, type OnApplicationShutdown } from '@nestjs/common';
import { Cluster, type ClusterOptions, OrderedProducer } from 'seriatim';

/** Time for pending messages at shutdown. After it they fail with CLOSED. */
const CLOSE_MILLISECONDS = 5_000;

/** Lets every provider of the application inject `Cluster` and `OrderedProducer`. */
@Module({})
export class SeriatimModule implements OnApplicationShutdown {
  constructor(
    private readonly cluster: Cluster,
    private readonly producer: OrderedProducer,
  ) {
    // A final refusal halts its group. If all your code awaits each send, the group can go on.
    producer.events.on('halted', ({ topic, group }) => producer.resumeGroup(topic, group));
  }

  /** Import this once, in the root module. */
  static forRoot(options: ClusterOptions): DynamicModule {
    return {
      module: SeriatimModule,
      global: true,
      providers: [
        { provide: Cluster, useFactory: () => new Cluster(options) },
        {
          provide: OrderedProducer,
          useFactory: (cluster: Cluster) => cluster.producer(),
          inject: [Cluster],
        },
      ],
      exports: [Cluster, OrderedProducer],
    };
  }

  /** Nest calls this hook last, when the workers and the HTTP server have stopped. */
  async onApplicationShutdown(): Promise<void> {
    await this.producer.close({ timeout: CLOSE_MILLISECONDS });
    this.cluster.close();
  }
}
