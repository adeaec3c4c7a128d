import { Cluster, type ClusterAdmin, OrderedProducer } from '@seriatim/client';
import type { NodeId } from '@seriatim/multiraft';
import { defaultStorageConfig } from '@seriatim/storage';
import { clientClock } from '../../src/nodes/cut-transport.ts';
import { addressOf } from '../../src/nodes/node-addresses.ts';
import { SimulatedCluster } from '../../src/nodes/simulated-cluster.ts';
import { Random } from '../../src/simulation/random.ts';
import { SimulatedProcess } from '../../src/simulation/simulated-process.ts';
import { WatchedTransport } from './watched-transport.ts';

const DISK_BYTES = 2 ** 40;
const POLL_MILLISECONDS = 20;
const WAIT_MILLISECONDS_MAX = 120_000;
const SCENARIO_MILLISECONDS_MAX = 900_000;

/**
 * Whole nodes with the default limits of storage, and a client. Time is virtual, so a long wait is
 * always caused by our code, and never by a busy machine.
 */
export class TimedCluster {
  readonly world: SimulatedCluster;
  readonly random: Random;
  readonly transport: WatchedTransport;
  readonly producer: OrderedProducer;
  readonly admin: ClusterAdmin;
  readonly #founders: readonly number[];

  constructor(seed: number, nodes = 3) {
    this.random = new Random(`timed ${seed}`);
    this.world = new SimulatedCluster(this.random.fork('world'), { storage: defaultStorageConfig });
    this.#founders = Array.from({ length: nodes }, (_, at) => at + 1);
    const process = new SimulatedProcess(this.world.scheduler, 0, 1);
    this.transport = new WatchedTransport(this.world, this.random.fork('transport'), process);
    const cluster = new Cluster({
      endpoints: this.#founders.map((node) => addressOf(node as NodeId)),
      clock: clientClock(process, this.random.fork('client')),
      transport: this.transport,
      quiet: true,
    });
    this.producer = new OrderedProducer({ cluster });
    this.admin = cluster.admin;
  }

  get now(): number {
    return this.world.scheduler.now;
  }

  /** Forms the cluster and runs the scenario. Rejects if a node had an error. */
  async run<Figures>(scenario: () => Promise<Figures>): Promise<Figures> {
    for (const node of this.#founders) this.start(node);
    const formed = this.until('the cluster forms', async () => (await this.admin.nodes.list()).settled);
    const work = formed.then(scenario);
    await this.world.scheduler.finish(work, SCENARIO_MILLISECONDS_MAX);
    if (this.world.faults.length > 0) throw new Error(this.world.faults.join('\n'));
    return work;
  }

  /** Starts a founder, or a node that waits until it is added. */
  start(node: number): void {
    const upToIt = Array.from({ length: node }, (_, at) => at + 1);
    this.world.disk(node as NodeId).capacityBytes = DISK_BYTES;
    this.world.start(node as NodeId, this.#founders.includes(node) ? this.#founders : upToIt);
  }

  sleep(milliseconds: number): Promise<void> {
    return this.world.scheduler.sleep(milliseconds);
  }

  async until(what: string, holds: () => Promise<boolean> | boolean): Promise<void> {
    const end = this.now + WAIT_MILLISECONDS_MAX;
    while (!(await holds())) {
      if (this.now > end) throw new Error(`timeout: ${what}`);
      await this.sleep(POLL_MILLISECONDS);
    }
  }
}
