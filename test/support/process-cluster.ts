import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Cluster, type ClusterAdmin, type SecurityOptions } from '@seriatim/client';
import { everyShardLed } from '../../scripts/lib/cluster-status.mjs';
import { clientEndpoints, localNodes, type NodePorts } from '../../scripts/lib/local-cluster.mjs';
import { type NodeProcess, until } from '../../scripts/lib/node-process.mjs';
import { freePorts } from './free-ports.ts';

/** What differs from three nodes with default settings. */
export interface ProcessClusterOptions {
  readonly nodes?: number;
  /** Clients are told to connect to these ports, one a node, instead of where the nodes listen. */
  readonly advertised?: readonly number[];
  /** Nodes reach each other at these ports, one a node; undefined: where that node listens. */
  readonly advertisedPeers?: readonly (number | undefined)[];
  /** Told where the nodes will listen for clients and for each other, before they start. */
  readonly ports?: (client: readonly number[], peer: readonly number[]) => void;
  /** Makes the nodes ask for credentials. A `TestSecurity` also makes them use TLS. */
  readonly security?: { readonly admin: SecurityOptions; settings(node: number): object };
  /** Goes into every node's node.json. */
  readonly settings?: Readonly<Record<string, unknown>>;
  /** Settings that differ between the nodes. */
  readonly settingsOf?: (node: number) => object;
  /** Another build of `seriatim-node`. */
  readonly program?: string;
  /** The data goes into this directory, and stays. A later cluster there continues with it. */
  readonly keptIn?: string | undefined;
}

/**
 * Real nodes as child processes on free ports, with data in a temporary directory. It knows which
 * ends of processes were asked for, so that one which was not is found.
 */
export class ProcessCluster {
  readonly directory: string;
  readonly ports: NodePorts[];
  readonly nodes: NodeProcess[];
  readonly endpoints: string[];
  /** A connection for the test's own questions. */
  readonly cluster: Cluster;
  readonly admin: ClusterAdmin;
  /** Nodes that ended without being asked to, with the end of their log. */
  readonly unexpectedEnds: string[] = [];
  readonly #settingsOf: (node: number) => object;
  readonly #isKept: boolean;
  readonly #askedToEnd = new Set<NodeProcess>();

  private constructor(directory: string, ports: NodePorts[], options: ProcessClusterOptions) {
    this.directory = directory;
    this.ports = ports;
    this.#isKept = options.keptIn !== undefined;
    this.#settingsOf = (id) => ({
      logLevel: 'info',
      ...options.security?.settings(id),
      ...options.settings,
      ...options.settingsOf?.(id),
    });
    this.nodes = localNodes(directory, ports, this.#settingsOf);
    for (const node of this.nodes) node.program = options.program ?? node.program;
    this.endpoints = clientEndpoints(ports);
    this.cluster = new Cluster({ endpoints: this.endpoints, ...options.security?.admin });
    this.admin = this.cluster.admin;
  }

  /** Starts a cluster and waits until every shard has a leader. */
  static async start(options: ProcessClusterOptions = {}): Promise<ProcessCluster> {
    const cluster = await ProcessCluster.prepare(options);
    try {
      await cluster.startAll();
    } catch (error) {
      await cluster.destroy();
      throw error;
    }
    return cluster;
  }

  /** Chooses the ports and the directory, and starts no node. */
  static async prepare(options: ProcessClusterOptions): Promise<ProcessCluster> {
    const count = options.nodes ?? 3;
    const { keptIn } = options;
    const numbers = await (keptIn === undefined ? freePorts(count * 3) : keptPorts(keptIn, count * 3));
    const ports = Array.from({ length: count }, (_, node) => ({
      client: numbers[node * 3] ?? 0,
      peer: numbers[node * 3 + 1] ?? 0,
      http: numbers[node * 3 + 2] ?? 0,
      ...(options.advertised === undefined ? {} : { advertised: options.advertised[node] ?? 0 }),
      advertisedPeer: options.advertisedPeers?.[node] ?? numbers[node * 3 + 1] ?? 0,
    }));
    options.ports?.(
      ports.map(({ client }) => client),
      ports.map(({ peer }) => peer),
    );
    const directory = keptIn ?? mkdtempSync(join(tmpdir(), 'seriatim-cluster-'));
    return new ProcessCluster(directory, ports, options);
  }

  /** The node with this id. */
  node(id: number): NodeProcess {
    const node = this.nodes[id - 1];
    if (node === undefined) throw new RangeError(`node ${id} of ${this.nodes.length}`);
    return node;
  }

  /** Starts the nodes that do not run and waits until every shard has a leader. */
  async startAll(): Promise<void> {
    for (const node of this.nodes) if (!node.running) this.launch(node);
    await this.ready();
  }

  /** Starts one node's process without waiting until it serves. */
  launch(node: NodeProcess): void {
    this.#askedToEnd.delete(node);
    node.start();
    void node.ended.then(() => {
      if (this.#askedToEnd.has(node)) return;
      this.unexpectedEnds.push(`node ${node.id} ended by itself:\n${node.logTail()}`);
    });
  }

  /** Starts a node with the next id, which waits until it is added. Returns its peer address. */
  async launchNew(): Promise<string> {
    const [client = 0, peer = 0, http = 0] = await freePorts(3);
    this.ports.push({ client, peer, http });
    this.endpoints.push(`127.0.0.1:${client}`);
    this.nodes.push(...localNodes(this.directory, this.ports, this.#settingsOf).slice(-1));
    this.launch(this.node(this.nodes.length));
    return `127.0.0.1:${peer}`;
  }

  /** Waits until all nodes are there and every shard has a leader. */
  async ready(milliseconds?: number): Promise<void> {
    const giveUp = (): string | undefined => this.unexpectedEnds[0];
    await everyShardLed(this.cluster, this.nodes.length, {
      giveUp,
      ...(milliseconds === undefined ? {} : { milliseconds }),
    });
  }

  /** kill -9 of one node. */
  async kill(node: NodeProcess): Promise<void> {
    this.#askedToEnd.add(node);
    await node.kill();
  }

  /** kill -9 of all nodes at once. */
  async killAll(): Promise<void> {
    await Promise.all(this.nodes.map((node) => this.kill(node)));
  }

  /** SIGTERM to a node; true when it ended by itself in time with exit code 0. */
  stop(node: NodeProcess): Promise<boolean> {
    this.#askedToEnd.add(node);
    return node.stop();
  }

  /** The node that leads the partition now. Waits while the leadership moves. */
  async leaderOf(topic: string, partition: number): Promise<NodeProcess> {
    let leader = 0;
    await until(`an answer of the leader of ${topic}/${partition}`, 30_000, async () => {
      const { partitions } = await this.admin.topics.get(topic);
      leader = partitions.find((one) => one.partition === partition && !one.silent)?.leader ?? 0;
      return leader !== 0;
    });
    return this.node(leader);
  }

  /** How many messages the topic has stored. Waits until the leaders of all partitions answer. */
  async storedMessages(topic: string): Promise<number> {
    let stored = 0;
    await until(`an answer of all leaders of ${topic}`, 30_000, async () => {
      const { partitions } = await this.admin.topics.get(topic);
      stored = partitions.reduce((sum, { highWatermark }) => sum + highWatermark, 0);
      return partitions.every(({ silent }) => !silent);
    });
    return stored;
  }

  /** The node that leads the meta shard now. Waits during an election. */
  async metaLeader(): Promise<NodeProcess> {
    let leader = 0;
    await until('the election of a meta leader', 30_000, async () => {
      leader = (await this.admin.cluster.get()).meta?.leader ?? 0;
      return leader !== 0;
    });
    return this.node(leader);
  }

  /** Asks a node's HTTP port. */
  http(node: NodeProcess, path: string): Promise<Response> {
    return fetch(`http://127.0.0.1:${this.ports[node.id - 1]?.http}${path}`);
  }

  /** Kills what runs and removes the data, unless that is kept. */
  async destroy(): Promise<void> {
    this.cluster.close();
    await this.killAll();
    if (!this.#isKept) rmSync(this.directory, { recursive: true, force: true });
  }
}

/** The data contains the addresses of its nodes, so a kept directory also keeps its ports. */
async function keptPorts(directory: string, count: number): Promise<number[]> {
  const path = join(directory, 'ports.json');
  mkdirSync(directory, { recursive: true });
  if (!existsSync(path)) writeFileSync(path, JSON.stringify(await freePorts(count)));
  return JSON.parse(readFileSync(path, 'utf8'));
}
