import type { Cluster, OrderedProducer } from '@seriatim/client';
import type { NodeInfo } from '@seriatim/protocol';
import { count } from '@seriatim/protocol/words';
import { lastingClusterOf } from '../options/clients.ts';
import type { CommonOptions } from '../options/usage.ts';
import { note, Progress, type Terminal } from '../output/terminal.ts';
import { readBack } from './bench-check.ts';
import { type ClientLibrary, ConsumeCheck, type ConsumeCheckOptions } from './bench-consume.ts';
import { Load } from './bench-load.ts';
import {
  consumeFigures,
  percentiles,
  produceFigures,
  type Report,
  type Round,
  rounded,
} from './bench-report.ts';
import { cpuSecondsBetween, usageOf } from './node-usage.ts';

/** Options of `bench`. */
export interface BenchOptions extends CommonOptions {
  /** All messages: those of the warm-up and of the rounds. */
  readonly messages: number;
  readonly rounds: number;
  readonly window: number;
  readonly size: number;
  readonly groups: number;
  readonly partitions: number;
  readonly replicas: number;
  readonly topic?: string;
  readonly rate?: number;
  /** Consume as well, with a subscription. */
  readonly consume?: boolean;
  /** Consume with `Consumer.run`. */
  readonly run?: boolean;
  /** Milliseconds without a new message after which consuming gives up. */
  readonly stallTimeout?: number;
  /** Directory of another clone. */
  readonly compare?: string;
}

/** What a run needs. */
export interface BenchRunOptions {
  readonly terminal: Terminal;
  readonly options: BenchOptions;
  readonly client: ClientLibrary;
  /** Called before each phase. It resolves when no other build uses the machine. */
  readonly awaitTurn: () => Promise<void>;
}

const STALL_TIMEOUT_MILLISECONDS = 60_000;
/** This part of the messages is not measured, because code is slow until Node has compiled it. */
const WARM_UP_SHARE = 1 / 4;

/** One benchmark of one cluster. It produces in rounds, reads back, and consumes in rounds. */
export class BenchRun {
  readonly #run: BenchRunOptions;
  readonly #cluster: Cluster;
  readonly #admin: Cluster['admin'];
  readonly #producer: OrderedProducer;
  readonly #progress: Progress;
  readonly #load: Load;
  readonly #produced: Round[] = [];
  readonly #consumed: Round[] = [];
  #nodes: readonly NodeInfo[] = [];
  /** Set while a subscription exists that must be deleted at the end. */
  #check: ConsumeCheck | null = null;

  constructor(run: BenchRunOptions) {
    const { client, options, terminal } = run;
    const { topic = `bench-${Date.now().toString(36)}`, rate, consume } = options;
    const cluster = new client.Cluster(lastingClusterOf(options));
    this.#run = run;
    this.#cluster = cluster;
    this.#admin = cluster.admin;
    this.#producer = new client.OrderedProducer({ cluster, timeout: options.timeout });
    this.#progress = new Progress(terminal);
    this.#load = new Load({ ...options, topic, rate, followed: consume === true && rate !== undefined });
  }

  /** Call it once. It removes what it has created, also after a failure or Ctrl-C. */
  measure(): Promise<Report> {
    let cleaned: Promise<void> | undefined;
    const cleanUp = (): Promise<void> => (cleaned ??= this.#cleanUp());
    const cancel = this.#run.terminal.onInterrupt?.(() => void cleanUp().finally(() => process.exit(1)));
    return this.#measure().finally(cleanUp).finally(cancel);
  }

  async #measure(): Promise<Report> {
    const { client, options, awaitTurn } = this.#run;
    const load = this.#load;
    await awaitTurn();
    const starts = await this.#prepare();
    const before = usageOf(this.#nodes);
    const failed = options.messages - (await this.#produce());
    const { clientRssBytes, nodeRssBytes } = usageOf(this.#nodes);
    await awaitTurn();
    const reader = new client.Reader({ cluster: this.#cluster });
    const read = await readBack(reader, load, starts, failed === 0, this.#progress);
    const report: Report = {
      produce: { ...produceFigures(this.#produced, options.size), failed },
      read: { messagesPerSecond: Math.round(read.messages / read.seconds) },
      orderViolations: read.orderViolations,
      cpuSeconds: cpuSecondsBetween(before, usageOf(this.#nodes)),
      rssBytes: { client: clientRssBytes, nodes: nodeRssBytes },
    };
    if (options.consume !== true) return report;
    // Messages that could not be stored do not come.
    return { ...report, consume: await this.#consume(Math.min(read.messages, load.produced)) };
  }

  /** Creates the topic and the groups. Returns the offsets at which this run begins. */
  async #prepare(): Promise<readonly number[]> {
    const { client, options } = this.#run;
    const { partitions, replicas, timeout } = options;
    const { topic: name, followed } = this.#load.shape;
    try {
      await this.#admin.topics.create({ name, partitions, replicas }, { timeout });
    } catch (error) {
      if (!(error instanceof client.SeriatimError && error.code === 'TOPIC_EXISTS')) throw error;
    }
    this.#nodes = (await this.#admin.cluster.get({ timeout })).nodes;
    const { topic, partitions: found } = await this.#admin.topics.get(name, { timeout });
    const rate = Math.round(await this.#load.createGroups(this.#producer, this.#progress));
    this.#note(
      `${count(found.length, 'partition')}, ${count(topic?.replicas ?? 0, 'replica')}; new groups, one message each: ${rate}/s`,
    );
    if (followed) await this.#subscribe('latest');
    return found.map(({ highWatermark }) => highWatermark);
  }

  /** Returns the number of acknowledged messages. It stops after a round with a failure. */
  async #produce(): Promise<number> {
    let sent = 0;
    for (const { end, isMeasured } of roundsOf(this.#load.shape.messages, this.#run.options.rounds)) {
      const figuresOf = await this.#beginRound();
      const { acknowledged, latencies, firstFailure } = await this.#load.run(
        this.#producer,
        this.#progress,
        end - sent,
      );
      const figures = figuresOf(acknowledged);
      if (isMeasured) this.#produced.push({ ...figures, latencyMs: percentiles(latencies) });
      if (firstFailure !== null) {
        this.#note(`failed: ${firstFailure.message}`);
        return sent + acknowledged;
      }
      const endToEnd = await this.#check?.takeUpTo(end);
      if (isMeasured && endToEnd !== undefined)
        this.#consumed.push({ ...figuresOf(endToEnd.length), latencyMs: percentiles(endToEnd) });
      sent = end;
    }
    return sent;
  }

  async #consume(stored: number): Promise<NonNullable<Report['consume']>> {
    const { followed, groups } = this.#load.shape;
    // A new subscription scans the backlog. That must not overlap the read of another build.
    await this.#run.awaitTurn();
    const check = this.#check ?? (await this.#subscribe('earliest'));
    for (const { end, isMeasured } of followed ? [] : roundsOf(stored, this.#run.options.rounds)) {
      const figuresOf = await this.#beginRound();
      const before = check.messages;
      await check.takeUpTo(end);
      if (isMeasured && check.messages > before) this.#consumed.push(figuresOf(check.messages - before));
    }
    // A consumer that followed the producer began after the first message of each group.
    const { stall, ...counts } = await check.finish(followed ? stored - groups : stored);
    if (stall !== '') this.#note(`error: ${stall}`);
    else if (this.#consumed.length === 0)
      this.#note('too few messages to measure consuming; raise --messages');
    return { ...consumeFigures(this.#consumed, followed), ...counts };
  }

  /** Waits for this build's turn. The returned function ends the round. */
  async #beginRound(): Promise<(messages: number) => Round> {
    await this.#run.awaitTurn();
    const before = usageOf(this.#nodes);
    const started = performance.now();
    return (messages) => {
      const { client, nodes } = cpuSecondsBetween(before, usageOf(this.#nodes));
      const cpuSeconds = nodes.reduce((sum: number, seconds) => sum + (seconds ?? 0), client);
      return {
        messagesPerSecond: Math.round((messages * 1_000) / (performance.now() - started)),
        cpuMicrosPerMessage: rounded((cpuSeconds * 1e6) / Math.max(1, messages)),
      };
    };
  }

  async #subscribe(start: ConsumeCheckOptions['start']): Promise<ConsumeCheck> {
    const { client, options } = this.#run;
    this.#check = new ConsumeCheck({
      client,
      cluster: this.#cluster,
      load: this.#load,
      how: options.run === true ? 'run' : 'batches',
      start,
      stallMilliseconds: options.stallTimeout ?? STALL_TIMEOUT_MILLISECONDS,
      timeout: options.timeout,
      progress: this.#progress,
    });
    await this.#check.begin();
    return this.#check;
  }

  async #cleanUp(): Promise<void> {
    const { topic } = this.#load.shape;
    const check = this.#check;
    await this.#run.awaitTurn();
    this.#progress.end();
    await this.#producer.close({ throwIfLost: false });
    await check
      ?.end()
      .catch(() => this.#note(`subscription ${check.subscription} of ${topic} could not be deleted`));
    if (this.#run.options.topic === undefined) {
      const deleted = this.#admin.topics.delete(topic, { timeout: 5000 });
      await deleted.catch(({ code }) => {
        if (code !== 'UNKNOWN_TOPIC') this.#note(`topic ${topic} could not be deleted, if it exists`);
      });
    }
    this.#cluster.close();
  }

  #note(text: string): void {
    this.#progress.end();
    note(this.#run.terminal, text);
  }
}

/** Splits messages into a warm-up and equal rounds. `end` counts from the first message. */
export function roundsOf(messages: number, roundsMax: number): { end: number; isMeasured: boolean }[] {
  const warmUp = Math.floor(messages * WARM_UP_SHARE);
  const rounds = Math.max(1, Math.min(roundsMax, messages - warmUp));
  return Array.from({ length: rounds + 1 }, (_, round) => ({
    end: warmUp + Math.round(((messages - warmUp) * round) / rounds),
    isMeasured: round > 0,
  }));
}
