import {
  Cluster,
  type ClusterAdmin,
  type ConsumedMessage,
  OrderedProducer,
  SeriatimError,
} from '@seriatim/client';
import { type Cuts, type CutTransport, clientPorts } from '../nodes/cut-transport.ts';
import type { SimulatedCluster } from '../nodes/simulated-cluster.ts';
import type { Random } from '../simulation/random.ts';
import { SimulatedProcess } from '../simulation/simulated-process.ts';
import { ORDERS } from './ledger.ts';

export const SUBSCRIPTION = 'work';

export const REPORTED_EVENTS = [
  'connected',
  'partial',
  'disconnected',
  'failed',
  'parked',
  'slow',
  'fellBehind',
] as const;

/** A process with the SDK's clients. */
export class Clients {
  readonly process: SimulatedProcess;
  readonly transport: CutTransport;
  readonly cluster: Cluster;
  readonly producer: OrderedProducer;
  readonly admin: ClusterAdmin;
  readonly #world: SimulatedCluster;

  constructor(world: SimulatedCluster, random: Random, cuts?: () => Cuts) {
    this.#world = world;
    this.process = new SimulatedProcess(world.scheduler, 0, 1);
    const ports = clientPorts(world, [1, 2, 3, 4], random, this.process, cuts);
    this.transport = ports.transport;
    const cluster = new Cluster({ ...ports, quiet: true });
    this.cluster = cluster;
    this.producer = new OrderedProducer({ cluster });
    this.admin = cluster.admin;
  }

  /** Consumes the subscription until the process is killed. */
  consume(handle: (message: ConsumedMessage) => void): void {
    const consumer = this.cluster.consumer({ topic: ORDERS, subscription: SUBSCRIPTION, name: 'worker' });
    for (const event of REPORTED_EVENTS) consumer.events.on(event, () => {});
    const run = async (): Promise<void> => {
      for await (const message of consumer) handle(message);
    };
    run().catch((error: Error) => this.#world.faults.push(`consumer: ${error.stack}`));
  }
}

/** Turns a refusal into `undefined`. A bug of the broker, or of the caller, stays an error. */
export function unlessRefused(error: unknown): undefined {
  if (error instanceof SeriatimError && !['INTERNAL', 'INVALID_ARGUMENT'].includes(error.code))
    return undefined;
  throw error;
}
