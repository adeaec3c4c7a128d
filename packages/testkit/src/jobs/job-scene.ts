import { Cluster, type ClusterAdmin, type NewSubscription, OrderedProducer } from '@seriatim/client';
import { FaultyCluster } from '../nodes/faulty-cluster.ts';
import { PARTITIONS, TOPIC } from '../nodes/topic-cluster.ts';
import type { Random } from '../simulation/random.ts';
import type { Scheduler } from '../simulation/scheduler.ts';
import type { JobRun } from './job-checker.ts';
import { JOBS, type JobProgram, JobWorker, type JobWorld } from './job-worker.ts';

/** After this time a fault is over, and the workers have resumed their leases. */
const FAULT_MILLISECONDS = 7_000;
const LOOK_MILLISECONDS = 250;
/** Longer means that something is stuck. */
const WAIT_MILLISECONDS_MAX = 300_000;

/** Three nodes, a subscription for jobs, its workers, and a client that sends and administers. */
export class JobScene implements JobWorld {
  readonly random: Random;
  readonly cluster: FaultyCluster;
  readonly scheduler: Scheduler;
  readonly client: Cluster;
  readonly admin: ClusterAdmin;
  readonly runs: JobRun[] = [];
  readonly violations: string[] = [];
  /** The last sequence of each group. */
  readonly sent: Map<string, number> = new Map();
  readonly counts = { deaths: 0, closes: 0, cancelled: 0, abortsIgnored: 0, lateStarts: 0, moves: 0 };
  workers: readonly JobWorker[] = [];
  /** From then on, no fault that has begun has an effect. */
  calmAt = 0;
  readonly #producer: OrderedProducer;
  #started = 0;

  constructor(random: Random) {
    this.random = random;
    this.cluster = new FaultyCluster(random.fork('cluster'));
    this.scheduler = this.cluster.scheduler;
    const ports = this.cluster.clientPorts(random.fork('client'));
    this.client = new Cluster({ ...ports, quiet: true });
    this.admin = this.client.admin;
    this.#producer = new OrderedProducer({ cluster: this.client });
  }

  async subscribe(settings: Partial<NewSubscription>): Promise<void> {
    await this.admin.subscriptions.create({ topic: TOPIC, name: JOBS, backoff: 50, ...settings });
  }

  async send(group: string, values: readonly string[]): Promise<void> {
    this.sent.set(group, (this.sent.get(group) ?? 0) + values.length);
    await Promise.all(values.map((value) => this.#producer.send(TOPIC, { group, value })));
  }

  /** The group's next messages go to another partition, which is returned. */
  async move(group: string): Promise<number> {
    const to = ((await this.partitionOf(group)) + 1 + this.random.below(PARTITIONS - 1)) % PARTITIONS;
    await this.admin.routes.move(TOPIC, [group], to);
    this.counts.moves++;
    return to;
  }

  async partitionOf(group: string): Promise<number> {
    return (await this.admin.routes.get(TOPIC, group)).partition;
  }

  startWorker(program: JobProgram): void {
    this.workers = [...this.workers, new JobWorker(this, ++this.#started, program)];
  }

  kill(worker: JobWorker): void {
    worker.kill();
    this.workers = this.workers.filter((other) => other !== worker);
  }

  /** Begins a fault that ends by itself. */
  disturb(fault: () => void): void {
    this.calmAt = this.scheduler.now + FAULT_MILLISECONDS;
    fault();
  }

  /** The partition's leader hands over, is cut off, or restarts with all other nodes. */
  changeLeader(partition: number): void {
    const { cluster, random } = this;
    this.disturb(() =>
      random.chance(0.2) ? cluster.restartAll() : cluster.changeLeader(cluster.shards[partition]),
    );
  }

  async untilCalm(): Promise<void> {
    while (this.scheduler.now < this.calmAt) await this.scheduler.sleep(this.calmAt - this.scheduler.now);
  }

  /** Throws `violation` unless the condition comes to hold. Ends early at any other violation. */
  async until(violation: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    const end = this.scheduler.now + WAIT_MILLISECONDS_MAX;
    while (this.violations.length === 0 && !(await holds())) {
      if (this.scheduler.now > end) throw new Error(violation);
      await this.scheduler.sleep(LOOK_MILLISECONDS);
    }
  }

  /** Waits until each group is settled or parked, and returns the parked ones. */
  async untilEnded(): Promise<string[]> {
    const parked: string[] = [];
    for (const [group, last] of this.sent) {
      await this.until(`stuck: ${group} is neither settled nor parked`, async () => {
        if (this.scheduler.now < this.calmAt) return false;
        const { state, settledSequence } = await this.admin.groups.get(TOPIC, JOBS, group);
        if (state === 'parked') parked.push(group);
        return state === 'parked' || settledSequence === last;
      });
    }
    return parked;
  }

  /** The sequences of the group's messages after `after`. */
  sequencesOf(group: string, after = 0): number[] {
    return Array.from({ length: (this.sent.get(group) ?? 0) - after }, (_, at) => after + 1 + at);
  }
}
