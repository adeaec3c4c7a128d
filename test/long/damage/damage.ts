import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, Reader } from '@seriatim/client';
import { History, type Verdict } from '@seriatim/testkit';
import { pause, until } from '../../../scripts/lib/node-process.mjs';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { seededRandom } from '../../support/random.mjs';
import { ChaosProducer, ChaosReader } from '../chaos/workload.ts';
import { type Damage, type FileKind, fileKinds, NodeFiles } from './damages.ts';

const topic = 'damage';
const partitions = 4;
/** Small files, so that there are many at rest; what is at rest is read every second. */
const settings = {
  shutdownMilliseconds: 2_000,
  storage: { segmentBytes: 64 * 1024, imageAfterBytes: 256 * 1024, scrubIntervalMilliseconds: 1_000 },
};
/** The three producers together send about 400 messages a second. */
const load = { groups: 120, calls: 6, pauseMilliseconds: 150 };
/** No read may be refused or wait for longer. */
const readMillisecondsMax = 2_000;
/** A damaged node is whole again, without anybody's help, within this time. */
const wholeMilliseconds = 60_000;
/** Part of the damages that are done while the node runs. */
const runningPart = 0.5;
/** Of the others, part that follows an orderly stop; the rest follows a kill. */
const stopPart = 0.7;
/** Damages to a stopped node before it starts again, at most. */
const damagesPerStopMax = 3;
/** A replica that lacks no more than this is not behind: the producers go on. */
const behindMax = 500;

export interface DamageOptions {
  readonly rounds: number;
  readonly seed: number;
  /** Which files are damaged; default: all. */
  readonly kinds?: readonly FileKind[];
  readonly log: (line: string) => void;
}

/** What a run showed. `problems` is empty when every guarantee held. */
export interface DamageReport {
  readonly verdict: Verdict;
  readonly damages: number;
  readonly reads: number;
  readonly longestReadMilliseconds: number;
  readonly problems: readonly string[];
}

/**
 * Damages the files of one node after the other, `rounds` times in all, while clients write and
 * read; then checks everything.
 */
export async function runDamage(options: DamageOptions): Promise<DamageReport> {
  const cluster = await ProcessCluster.start({ settings });
  try {
    await cluster.admin.topics.create({ name: topic, partitions, replicas: 3, compress: 1 });
    return await inflictAll(cluster, options);
  } finally {
    await cluster.destroy();
  }
}

async function inflictAll(
  cluster: ProcessCluster,
  { rounds, seed, log, kinds = fileKinds }: DamageOptions,
): Promise<DamageReport> {
  const { endpoints } = cluster;
  const history = new History();
  const producers = [1, 2, 3].map((number) => {
    const random = seededRandom(seed * 31 + number);
    // With ballast, the larger calls become compressed entries.
    const ballastBytes = number === 1 ? 700 : 0;
    return new ChaosProducer({
      ...load,
      ballastBytes,
      name: `p${number}`,
      topic,
      endpoints,
      history,
      random,
    });
  });
  const producing = Promise.all(producers.map((producer) => producer.run()));
  const follower = new ChaosReader(topic, endpoints, history);
  const following = follower.follow().then(
    () => [],
    (error: unknown) => [`the reader that follows failed: ${error}`],
  );
  const sampler = new Sampler(endpoints, history, follower, seededRandom(seed * 7));
  const sampling = sampler.run();
  const problems: string[] = [];
  const damages = new Damages(cluster, kinds, seededRandom(seed), log);
  while (damages.count < rounds && problems.length === 0) {
    await damages.next(rounds - damages.count).catch((error: unknown) => problems.push(`${error}`));
  }
  sampler.stop();
  await sampling;
  for (const producer of producers) producer.stop();
  await producing;
  const final = new ChaosReader(topic, endpoints, history);
  await final.readAll().catch((error: unknown) => problems.push(`the last read failed: ${error}`));
  follower.stop();
  const verdict = history.verdict();
  for (const kind of ['lost', 'duplicated', 'outOfOrder', 'gaps', 'phantom', 'changed'] as const) {
    problems.push(...verdict[kind].map(({ group, id, detail }) => `${kind}: ${group}/${id}: ${detail}`));
  }
  problems.push(...(await following), ...sampler.problems, ...cluster.unexpectedEnds);
  problems.push(...[...follower.skips, ...final.skips].map((skip) => `skipped: ${skip}`));
  const { reads, longestMilliseconds: longestReadMilliseconds } = sampler;
  return { verdict, damages: damages.count, reads, longestReadMilliseconds, problems };
}

/** Damages one node at a time, and waits until it is whole before the next. */
class Damages {
  count = 0;
  readonly #cluster: ProcessCluster;
  readonly #files: readonly NodeFiles[];
  readonly #random: () => number;
  readonly #log: (line: string) => void;

  constructor(
    cluster: ProcessCluster,
    kinds: readonly FileKind[],
    random: () => number,
    log: (line: string) => void,
  ) {
    this.#cluster = cluster;
    this.#files = cluster.nodes.map(
      ({ directory, id }) => new NodeFiles(directory, join(cluster.directory, `older-${id}`), kinds),
    );
    this.#random = random;
    this.#log = log;
  }

  /** At most `countMax` damages to one node. */
  async next(countMax: number): Promise<void> {
    const place = Math.floor(this.#random() * this.#files.length);
    const node = this.#cluster.node(place + 1);
    const files = this.#files[place];
    if (files === undefined) return;
    const started = performance.now();
    let how = 'running';
    let done: readonly Damage[];
    if (this.#random() < runningPart) {
      done = await files.damageRunning(this.#random);
      for (const { what, isRestored } of done)
        await until(`"${what}" is restored`, wholeMilliseconds, isRestored);
    } else {
      how = this.#random() < stopPart ? 'stopped' : 'killed';
      if (how === 'killed') await this.#cluster.kill(node);
      else if (!(await this.#cluster.stop(node))) throw new Error(`node ${node.id} did not stop in order`);
      const count = Math.min(countMax, 1 + Math.floor(this.#random() * damagesPerStopMax));
      done = await files.damageStopped(this.#random, count);
      this.#cluster.launch(node);
    }
    this.count += done.length;
    if (done.length === 0) await pause(500);
    for (const { what } of done) this.#log(`${this.count} node ${node.id} ${how}: ${what}`);
    const seconds = (): string => ((performance.now() - started) / 1_000).toFixed(1);
    const damaged = seconds();
    await this.#cluster.ready(wholeMilliseconds);
    const led = seconds();
    await this.#whole(node.id);
    this.#log(`damaged after ${damaged} s, all partitions led after ${led} s, whole after ${seconds()} s`);
  }

  /** Every replica is there and keeps up, and nothing on the node waits to be restored. */
  async #whole(id: number): Promise<void> {
    const { admin } = this.#cluster;
    await until(`node ${id} whole again`, wholeMilliseconds, async () => {
      const ended = this.#cluster.unexpectedEnds[0];
      if (ended !== undefined) throw new Error(ended);
      const described = await admin.topics.get(topic);
      for (const { partition, replicaStates } of described.partitions) {
        if (replicaStates.length !== 3)
          throw new Error(`partition ${partition} has ${replicaStates.length} replicas`);
        for (const { node, behind, reason } of replicaStates) {
          const isBehind = behind > behindMax || ['unreachable', 'snapshot', 'unknown'].includes(reason);
          if (isBehind)
            throw new Error(`partition ${partition} on node ${node} is ${behind} behind: ${reason}`);
        }
      }
      const metrics = await (await this.#cluster.http(this.#cluster.node(id), '/metrics')).text();
      const left = /^seriatim_segments_to_repair (\d+)$/m.exec(metrics)?.[1];
      if (left !== '0') throw new Error(`${left} segments wait to be restored`);
      if (existsSync(join(this.#cluster.node(id).directory, 'set-aside'))) {
        throw new Error('its replicas are being replaced: what it lost is still set aside');
      }
      return true;
    });
  }
}

/**
 * Reads from random offsets, of all groups or one, and checks each time how long it takes and that
 * nothing changed.
 */
class Sampler {
  reads = 0;
  longestMilliseconds = 0;
  readonly problems: string[] = [];
  readonly #cluster: Cluster;
  readonly #history: History;
  readonly #follower: ChaosReader;
  readonly #random: () => number;
  #stopped = false;

  /** Reads what `follower` has read before. */
  constructor(endpoints: readonly string[], history: History, follower: ChaosReader, random: () => number) {
    this.#cluster = new Cluster({ endpoints });
    this.#history = history;
    this.#follower = follower;
    this.#random = random;
  }

  async run(): Promise<void> {
    while (!this.#stopped) {
      const partition = Math.floor(this.#random() * partitions);
      const end = this.#follower.next(partition);
      if (end > 0) await this.#read(partition, Math.floor(this.#random() * end), end);
      await pause(20);
    }
    this.#cluster.close();
  }

  stop(): void {
    this.#stopped = true;
  }

  async #read(partition: number, from: number, end: number): Promise<void> {
    const group = this.#random() < 0.5 ? undefined : `group-${Math.floor(this.#random() * 20)}`;
    const where = `read of ${group ?? 'all'} in partition ${partition} from ${from}`;
    const started = performance.now();
    try {
      const options = { topic, partition, ...(group && { group }), from, untilEnd: true, timeout: 30_000 };
      for await (const batch of new Reader({ cluster: this.#cluster }).readBatches(options)) {
        for (const message of batch) {
          const { offset, sequence, value } = message;
          if (offset >= end) break;
          this.#history.read({ partition, offset, sequence, group: message.group, id: value.toString() });
        }
        break;
      }
    } catch (error) {
      this.problems.push(`${where}: ${error}`);
    }
    this.reads++;
    const milliseconds = performance.now() - started;
    this.longestMilliseconds = Math.max(this.longestMilliseconds, milliseconds);
    if (milliseconds > readMillisecondsMax) this.problems.push(`${where} took ${milliseconds.toFixed(0)} ms`);
  }
}
