import { setTimeout as sleep } from 'node:timers/promises';
import type { Answer, Command } from './clients/commands.ts';
import { type Processes, REPLICAS } from './clusters.ts';
import type { Disk } from './disk.ts';
import { awaitIdle, cpuMicrosOfAll, Dialogue } from './processes.ts';
import type { Figures } from './report.ts';
import {
  AFTER_LOAD_SECONDS,
  HEAVY_LOAD,
  KNOWN_GROUPS,
  MESSAGE_BYTES,
  PARTITIONS,
  type Row,
  WARM_UP_ROWS,
} from './rows.ts';

const BACKLOG_GROUPS = 100_000;
/** A system has been idle before its turn, so its load runs this long before the clock starts. */
const LEAD_IN_SECONDS = 0.2;
/** A light load calls each function seldom, so compilers need longer to notice it. */
const LIGHT_WARM_UP_FACTOR = 2;

/** Two systems can share their servers, so the names of topics are counted for all. */
let heavyTopics = 0;

/** A running cluster with its client process: one column of the table. */
export class System {
  readonly name: string;
  readonly #processes: Processes;
  readonly #client: Dialogue;
  readonly #disk: Disk;
  /** Heavy loads fill the disk, so their topic is deleted again and again. */
  #heavyTopic: string | undefined;

  constructor(name: string, processes: Processes, disk: Disk) {
    this.name = name;
    this.#processes = processes;
    this.#client = new Dialogue(name, processes.client);
    this.#disk = disk;
  }

  /**
   * Runs each kind of load that `rows` have for `seconds`, so that compilers optimize its code.
   * Yields the messages per second of each turn, which show whether the system still gains speed.
   */
  async *warmUp(rows: readonly Row[], seconds: number): AsyncGenerator<[Row, number]> {
    // Light loads come last, because their rows come first.
    for (const kind of [...new Set(rows.map((row) => row.kind))].reverse()) {
      for (let spent = 0; spent < seconds * (kind === 'light' ? LIGHT_WARM_UP_FACTOR : 1); ) {
        for (const row of WARM_UP_ROWS.filter((one) => one.kind === kind)) {
          const turn = await this.#timed({ ...row.load, topic: await this.#open(row) });
          spent += turn.seconds;
          yield [row, (turn.messages ?? 0) / turn.seconds];
        }
        await this.deleteHeavyTopic();
      }
    }
    await this.#awaitIdle();
  }

  /** Takes one turn. */
  async measure(row: Row): Promise<Figures> {
    const { load } = row;
    const topic = await this.#open(row);
    if (row.followsLoad) {
      await this.#ask({ ...HEAVY_LOAD, topic });
      await sleep((AFTER_LOAD_SECONDS - LEAD_IN_SECONDS) * 1000);
    }
    const diskBytesBefore = row.kind === 'bulk' ? await this.#disk.settle() : 0;
    const leadIn = 'seconds' in load ? await this.#ask({ ...load, topic, seconds: LEAD_IN_SECONDS }) : {};
    const { messages = 0, p99Milliseconds, seconds, cpuMicros } = await this.#timed({ ...load, topic });
    const figures = {
      result: p99Milliseconds ?? messages / seconds,
      cpuMicrosPerMessage: cpuMicros / messages,
    };
    const { leaders } = await this.#ask({ type: 'leaders', topic });
    if (row.kind !== 'bulk' || load.type !== 'callers') return { ...figures, leaders };

    await this.#awaitIdle();
    const diskBytes = (await this.#disk.settle()) - diskBytesBefore;
    const storedBytes = (messages + (leadIn.messages ?? 0)) * load.bytes * REPLICAS;
    return {
      ...figures,
      leaders,
      diskBytesPerByte: this.#disk.hasCounters ? diskBytes / storedBytes : undefined,
    };
  }

  async deleteHeavyTopic(): Promise<void> {
    if (this.#heavyTopic !== undefined) await this.#ask({ type: 'delete', topic: this.#heavyTopic });
    this.#heavyTopic = undefined;
  }

  /** Each kind has its own topic, because a topic's load can decide where its leaders are. */
  async #open({ kind, followsLoad }: Row): Promise<string> {
    let topic: string = kind;
    if (kind === 'bulk' || followsLoad) {
      this.#heavyTopic ??= `heavy-${++heavyTopics}`;
      topic = this.#heavyTopic;
    }
    const groups = kind === 'consume' ? BACKLOG_GROUPS : KNOWN_GROUPS;
    await this.#ask({ type: 'open', topic, partitions: PARTITIONS, groups, bytes: MESSAGE_BYTES });
    if (kind === 'consume') await this.#ask({ type: 'subscribe', topic });
    return topic;
  }

  async #timed(command: Command): Promise<Answer & { seconds: number; cpuMicros: number }> {
    const [start, cpuMicrosBefore] = [performance.now(), this.#cpuMicros()];
    const answer = await this.#ask(command);
    const seconds = (performance.now() - start) / 1000;
    return { ...answer, seconds, cpuMicros: this.#cpuMicros() - cpuMicrosBefore };
  }

  #awaitIdle(): Promise<void> {
    return awaitIdle([...this.#processes.servers, this.#processes.client]);
  }

  #cpuMicros(): number {
    return cpuMicrosOfAll([...this.#processes.servers, this.#processes.client]);
  }

  async #ask(command: Command): Promise<Answer> {
    return JSON.parse(await this.#client.ask(JSON.stringify(command)));
  }
}
