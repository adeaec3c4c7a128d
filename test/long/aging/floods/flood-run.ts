import { pause, until } from '../../../../scripts/lib/node-process.mjs';
import { MIB } from '../figures.ts';
import type { LimitedCluster } from '../limited-cluster.ts';
import { FloodClient } from './flood-client.ts';
import type { Flood, Round } from './floods.ts';
import { QUIET, QuietTopic } from './quiet-topic.ts';

/** A flood is refused if so many seconds have refusals, and add less than this part to it. */
const REFUSED = { seconds: 5, growthMax: 0.01 };
const QUIET_WAIT_MILLISECONDS_MAX = 15_000;
/** For each of the restart, the quiet consumer's return, the removal and the end of refusals. */
const PHASE_MILLISECONDS_MAX = 90_000;
/** An idle node gives memory back within two of its looks. */
const REST_MILLISECONDS = 12_000;
const WATCH_MILLISECONDS = 50;
const RETRY_MILLISECONDS = 100;

/** The memory is the anonymous memory of the node that has the most. */
export const COLUMNS = [
  'accepted',
  'ended by',
  'flood s',
  'peak MiB',
  'quiet wait s',
  'quiet refusals',
  'restart s',
  'restart MiB',
  'sends work s',
  'at rest MiB',
  'refusal',
] as const;

/** One flood on a new cluster: the load, a restart of all nodes, and the removal of the load. */
export class FloodRun {
  /** It lacks the figures of the phases that the run has not reached. */
  readonly row: Partial<Record<(typeof COLUMNS)[number], string | number>> = {};
  readonly problems: string[] = [];
  /** What the nodes have counted against their budgets at the end of the flood. */
  readonly budgets: string[] = [];
  readonly #cluster: LimitedCluster;
  readonly #flood: Flood;
  readonly #quiet: QuietTopic;
  readonly #client: FloodClient;
  #peakBytes = 0;

  constructor(cluster: LimitedCluster, flood: Flood) {
    this.#cluster = cluster;
    this.#flood = flood;
    this.#quiet = new QuietTopic(cluster.processes.endpoints);
    this.#client = new FloodClient(cluster.processes.endpoints, 'flood');
  }

  /** Never rejects. */
  async run(seconds: number, limitBytes: number): Promise<void> {
    const watch = setInterval(() => {
      this.#peakBytes = Math.max(this.#peakBytes, this.#cluster.anonymousBytes);
    }, WATCH_MILLISECONDS);
    try {
      await this.#cluster.processes.startAll();
      await this.#quiet.start(seconds * 1_000 + 4 * PHASE_MILLISECONDS_MAX);
      await this.#load(seconds, this.#flood.acceptedMax?.(limitBytes) ?? Number.POSITIVE_INFINITY);
      await this.#restart();
      await this.#recover();
    } catch (error) {
      this.problems.push(error instanceof Error ? error.message : `${error}`);
    }
    clearInterval(watch);
    this.problems.unshift(...this.#cluster.deaths.filter((death) => !this.problems.includes(death)));
    for (const client of [this.#client, this.#quiet.client]) {
      client.close();
      if (client.failure !== undefined) this.problems.push(`topic ${client.topic}: ${client.failure}`);
    }
  }

  async #prepare(client: FloodClient): Promise<Round> {
    await client.cluster.admin.topics.create({ name: client.topic });
    return this.#flood.prepare(client);
  }

  async #load(seconds: number, acceptedMax: number): Promise<void> {
    const client = this.#client;
    const { row } = this;
    const round = await this.#prepare(client);
    const start = performance.now();
    let rounds = 0;
    const runLane = async (lane: number): Promise<void> => {
      while (!client.isClosed) {
        const before = client.accepted;
        await round(rounds++, lane).catch(client.noteError);
        if (client.accepted === before) await pause(RETRY_MILLISECONDS);
      }
    };
    for (let lane = 0; lane < this.#flood.lanes; lane++) void runLane(lane);
    row['ended by'] = await this.#endOfLoad(start + seconds * 1_000, acceptedMax);
    row['flood s'] = secondsSince(start);
    await this.#readBudgets();
    row.accepted = client.accepted;
    row['peak MiB'] = mebibytes(this.#peakBytes);
    row['quiet wait s'] = (this.#quiet.longestWait / 1_000).toFixed(1);
    row['quiet refusals'] = this.#quiet.client.refusals;
    const refusals = [...client.kinds.values()].map(
      ({ code, message }) => `${code}: ${message.replace(/x{20,}/g, '…')}`,
    );
    row.refusal = refusals.join(' / ') || 'none';
    if (client.accepted === 0) this.problems.push('the nodes accepted nothing');
    if (this.#quiet.longestWait > QUIET_WAIT_MILLISECONDS_MAX)
      this.problems.push('the quiet consumer stood still');
    if (
      refusals.some(
        (text) => /^OVERLOADED.*\bmemory\b/.test(text) && !/memoryBytesMax|max-old-space-size/.test(text),
      )
    ) {
      this.problems.push('a refusal for memory names no remedy');
    }
  }

  async #endOfLoad(deadline: number, acceptedMax: number): Promise<string> {
    const history: { accepted: number; refusals: number }[] = [];
    while (performance.now() < deadline) {
      await pause(1_000);
      const { accepted, refusals, failure } = this.#client;
      if (this.#cluster.deaths.length > 0) return 'a death';
      if (failure !== undefined) return 'an error';
      if (accepted >= acceptedMax) return 'volume';
      const before = history.at(-REFUSED.seconds);
      history.push({ accepted, refusals });
      if (before === undefined || before.refusals === 0 || before.refusals === refusals) continue;
      if (accepted <= before.accepted * (1 + REFUSED.growthMax)) return 'refusals';
    }
    return 'time';
  }

  async #readBudgets(): Promise<void> {
    await Promise.allSettled(
      this.#cluster.processes.nodes.map(async (node) => {
        const metric = await this.#cluster.metrics(node);
        const uses = [...metric('memory_used_bytes')]
          .filter(([, bytes]) => bytes >= MIB)
          .map(([labels, bytes]) => `${/use="(.*?)"/.exec(labels)?.[1]} ${mebibytes(bytes)}`);
        for (const budget of metric('memory_budget_bytes').values())
          this.budgets.push(`node ${node.id}, of ${mebibytes(budget)} MiB: ${uses.join(', ')}`);
      }),
    );
  }

  /** The restart is over when each partition's leader answers, and the quiet consumer goes on. */
  async #restart(): Promise<void> {
    const { processes } = this.#cluster;
    // A node that the flood has killed must start again too.
    this.problems.push(...processes.unexpectedEnds.splice(0).map((end) => `in the flood, ${end}`));
    const killing = processes.killAll();
    this.#client.close();
    await killing;
    this.#peakBytes = 0;
    const start = performance.now();
    for (const node of processes.nodes) processes.launch(node);
    await processes.ready(PHASE_MILLISECONDS_MAX);
    const { handled } = this.#quiet;
    await this.#until('the return of all leaders and the quiet consumer', async () => {
      await processes.storedMessages(this.#client.topic);
      return this.#quiet.handled > handled;
    });
    this.row['restart s'] = secondsSince(start);
    this.row['restart MiB'] = mebibytes(this.#peakBytes);
  }

  /** Deletes the flood's topics. Then a new topic must take a round of the same load. */
  async #recover(): Promise<void> {
    const start = performance.now();
    await this.#until('the end of the refusals', async () => {
      await this.#deleteTopics();
      const client = new FloodClient(this.#cluster.processes.endpoints, 'afterwards');
      await this.#prepare(client)
        .then((round) => round(0, 0))
        .finally(() => client.close());
      const reason = client.failure ?? [...client.kinds.values()][0]?.message;
      if (reason !== undefined) throw new Error(reason);
      return client.accepted > 0;
    });
    const { accepted } = this.#quiet.client;
    await this.#until('a send to the quiet topic', async () => this.#quiet.client.accepted > accepted);
    this.row['sends work s'] = secondsSince(start);
    await this.#deleteTopics();
    await pause(REST_MILLISECONDS);
    this.row['at rest MiB'] = mebibytes(this.#cluster.anonymousBytes);
  }

  async #deleteTopics(): Promise<void> {
    const { topics } = this.#cluster.processes.admin;
    for (const { name } of await topics.list()) if (name !== QUIET) await topics.delete(name);
  }

  /** Gives up when a node has ended. */
  async #until(what: string, check: () => Promise<boolean>): Promise<void> {
    const { unexpectedEnds } = this.#cluster.processes;
    await until(what, PHASE_MILLISECONDS_MAX, () => unexpectedEnds.length > 0 || check());
    if (unexpectedEnds.length > 0) throw new Error(`a node ended before ${what}`);
  }
}

const mebibytes = (bytes: number): number => Math.round(bytes / MIB);
const secondsSince = (start: number): string => ((performance.now() - start) / 1_000).toFixed(1);
