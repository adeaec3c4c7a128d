import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { credentials } from '@grpc/grpc-js';
import { Cluster } from '@seriatim/client';
import { MixedLoad, type RunWorker } from '@seriatim/testkit';
import { pause, until } from '../../../scripts/lib/node-process.mjs';
import { Ext4Volume } from '../../support/ext4-volume.ts';
import { answerTasks, openWork, type PlainWorkStream } from '../../support/plain-worker.ts';
import { ProcessCluster } from '../../support/process-cluster.ts';
import { callHttp } from '../../support/security-probe.ts';
import { TestSecurity } from '../../support/test-security.ts';
import { PeerNetwork } from './peer-network.ts';

const REPLICAS = 3;
const ROUND_MILLISECONDS = 250;
const REOPEN_MILLISECONDS = 200;
const WAIT_MILLISECONDS_MAX = 60_000;
/** The balancer can pause for 5 minutes. */
const CALM_MILLISECONDS_MAX = 330_000;
/** The images are sparse. With this size, the default limits for free space hold. */
const VOLUME_MEGABYTES = 16_384;

export interface HalfFailingOptions {
  readonly nodes: number;
  readonly tls: boolean;
  /** Gives each node a file system of its own, which can stall. That needs root. */
  readonly ownDisks: boolean;
}

/** Real nodes on Linux, with default settings and a mixed load. Their links and disks can fail. */
export class HalfFailingCluster {
  readonly ids: readonly number[];
  readonly network: PeerNetwork;
  readonly nodes: ProcessCluster;
  readonly volumes: readonly Ext4Volume[];
  /** The leaders of its topics are spread. */
  readonly quiet: MixedLoad;
  /** The leader of meta gathers the leaders of its topic. Null: no node has all its replicas. */
  readonly light: MixedLoad | null;
  readonly #security: TestSecurity | null;
  readonly #client: Cluster;
  readonly #directory: string;
  readonly #streams = new Set<PlainWorkStream>();
  #filling: NodeJS.Timeout | undefined;
  #isClosed = false;

  private constructor(parts: Parts) {
    this.ids = parts.nodes.nodes.map(({ id }) => id);
    this.network = parts.network;
    this.nodes = parts.nodes;
    this.volumes = parts.volumes;
    this.#security = parts.security;
    this.#directory = parts.directory;
    this.#client = new Cluster({ endpoints: this.nodes.endpoints, ...parts.security?.admin, quiet: true });
    this.quiet = this.#load('quiet');
    this.light = this.ids.length > REPLICAS ? null : this.#load('light');
  }

  static async start(options: HalfFailingOptions): Promise<HalfFailingCluster> {
    const cluster = new HalfFailingCluster(await openParts(options));
    try {
      await cluster.nodes.startAll();
      for (const load of cluster.#loads) await load.start();
    } catch (error) {
      await cluster.close();
      throw error;
    }
    cluster.#filling = setInterval(() => void cluster.light?.fill(), ROUND_MILLISECONDS);
    return cluster;
  }

  /** Failed calls, broken guarantees, and nodes that ended. */
  get violations(): string[] {
    return [...this.#loads.flatMap(({ violations }) => violations), ...this.nodes.unexpectedEnds];
  }

  /** Begins each kind of work once. */
  round(): void {
    for (const load of this.#loads) load.round();
  }

  /** Begins each kind of work again and again. */
  async use(milliseconds: number): Promise<void> {
    for (let left = milliseconds; left > 0; left -= ROUND_MILLISECONDS) {
      this.round();
      await pause(ROUND_MILLISECONDS);
    }
  }

  /** Waits until all work that has begun is done. */
  async finish(): Promise<void> {
    const unfinished = (): string[] => this.#loads.flatMap(({ watches }) => watches.unfinished);
    await until('the end of all work', WAIT_MILLISECONDS_MAX, () => unfinished().length === 0).catch(() => {
      throw new Error(`This work did not end: ${unfinished().slice(0, 10)}\n${this.violations.join('\n')}`);
    });
  }

  /** The longest milliseconds of each kind of work since the last call. */
  takeLongest(): Record<string, number> {
    const longest: Record<string, number> = {};
    for (const [kind, milliseconds] of this.#loads.flatMap(({ watches }) => Object.entries(watches.take())))
      longest[kind] = Math.max(longest[kind] ?? 0, milliseconds);
    return longest;
  }

  /** Waits until no node is unfit or uses a detour, and the leaders are where they belong. */
  async calm(): Promise<void> {
    await until('a calm cluster', CALM_MILLISECONDS_MAX, async () => {
      const metrics = await Promise.all(this.ids.map((id) => this.metrics(id)));
      const trouble = /^seriatim_(node_unfit|peer_detour)\S* [1-9].*/m.exec(metrics.join('\n'));
      if (trouble !== null) throw new Error(trouble[0]);
      const { id: meta } = await this.nodes.metaLeader();
      const [quiet = [], light = []] = await Promise.all(this.#loads.map((load) => this.#leaders(load)));
      const isGathered = light.every((leader) => leader === meta);
      if (isGathered && this.ids.every((id) => quiet.includes(id))) return true;
      throw new Error(`the leaders are ${quiet} and ${light}, and ${meta} for meta`);
    });
  }

  async metrics(node: number): Promise<string> {
    const { nodes } = this;
    if (this.#security === null) return (await nodes.http(nodes.node(node), '/metrics')).text();
    return (await callHttp(nodes.ports[node - 1]?.http ?? 0, this.#security.admin, '/metrics')).text;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    clearInterval(this.#filling);
    for (const stream of this.#streams) stream.cancel();
    this.#client.close();
    for (const volume of this.volumes) await volume.resume();
    await this.nodes.destroy();
    this.network.close();
    for (const volume of this.volumes) volume.destroy();
    this.#security?.destroy();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  get #loads(): readonly MixedLoad[] {
    return this.light === null ? [this.quiet] : [this.quiet, this.light];
  }

  #load(topic: string): MixedLoad {
    return new MixedLoad({
      compress: 1,
      cluster: this.#client,
      now: () => performance.now(),
      topic,
      partitions: this.ids.length,
      workerNodes: this.ids,
      runWorker: (...given) => this.#runWorker(...given),
    });
  }

  async #leaders({ topic }: MixedLoad): Promise<number[]> {
    return (await this.nodes.admin.topics.get(topic)).partitions.map(({ leader }) => leader);
  }

  /** Like the workers of our clients, it goes to the next node when its stream ends. */
  #runWorker(...[node, open, onMessage]: Parameters<RunWorker>): void {
    if (this.#isClosed) return;
    const admin = this.#security?.admin;
    const authority = this.#security?.tls.authorityFile;
    const access =
      admin && authority ? { ...admin, tls: credentials.createSsl(readFileSync(authority)) } : null;
    const stream = openWork(this.nodes.endpoints[node - 1] ?? '', { ...open, concurrency: 16 }, access);
    this.#streams.add(stream);
    answerTasks(stream, ({ group, messages }) => {
      for (const { value } of messages) onMessage(group, `${value}`);
    });
    stream.on('status', () => {
      this.#streams.delete(stream);
      setTimeout(() => this.#runWorker((node % this.ids.length) + 1, open, onMessage), REOPEN_MILLISECONDS);
    });
  }
}

interface Parts {
  readonly directory: string;
  readonly network: PeerNetwork;
  readonly nodes: ProcessCluster;
  readonly security: TestSecurity | null;
  readonly volumes: readonly Ext4Volume[];
}

async function openParts({ nodes: count, tls, ownDisks }: HalfFailingOptions): Promise<Parts> {
  const directory = mkdtempSync(join(tmpdir(), 'seriatim-disks-'));
  const volumes = Array.from(
    { length: ownDisks ? count : 0 },
    (_, at) => new Ext4Volume(directory, `disk-${at + 1}`, VOLUME_MEGABYTES),
  );
  const security = tls ? await TestSecurity.create(count) : null;
  const network = await PeerNetwork.open(count, () => ({
    ports: nodes.ports.map(({ peer }) => peer),
    pids: nodes.nodes.map(({ pid }) => pid ?? 0),
  }));
  const nodes: ProcessCluster = await ProcessCluster.prepare({
    nodes: count,
    // Each node must lead a partition of the quiet topic.
    settings: { spreadLeaders: count > REPLICAS },
    advertisedPeers: network.ports,
    ...(security === null ? {} : { security }),
    settingsOf: (id) => (ownDisks ? { dataDirectory: join(volumes[id - 1]?.mountPoint ?? '', 'data') } : {}),
  });
  return { directory, network, nodes, security, volumes };
}
