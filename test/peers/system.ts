import { once } from 'node:events';
import { createInterface, type Interface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { cpuMicrosOf } from '../costs/cost.ts';
import type { Answer, Command } from './clients/commands.ts';
import { type Processes, REPLICAS } from './clusters.ts';
import type { Disk } from './disk.ts';
import type { Figures } from './report.ts';
import { MESSAGE_BYTES, type Row, WARM_UP_ROWS } from './rows.ts';

const PARTITIONS = 8;
const KNOWN_GROUPS = 10_000;
const BACKLOG_GROUPS = 100_000;
/** A system has been idle before its turn, so its load runs this long before the clock starts. */
const LEAD_IN_SECONDS = 0.2;
/** A light load calls each function seldom, so compilers need longer to notice it. */
const LIGHT_WARM_UP_FACTOR = 2;
const ANSWER_MILLISECONDS_MAX = 120_000;
/** A system counts as idle if its processes use less than this share of a core during one pause. */
const IDLE_CORES_MAX = 0.4;
const PAUSE_MILLISECONDS = 200;
const PAUSES_MAX = 15;

/** A running cluster with its client process: one column of the table. */
export class System {
  readonly name: string;
  readonly #processes: Processes;
  readonly #answers: Interface;
  readonly #disk: Disk;
  /** Heavy loads fill the disk, so their topic is deleted again and again. */
  #heavyTopic: string | undefined;
  #heavyTopics = 0;

  constructor(name: string, processes: Processes, disk: Disk) {
    if (processes.client.stdout === null) throw new Error(`the client of ${name} has no pipe`);
    this.name = name;
    this.#processes = processes;
    this.#answers = createInterface(processes.client.stdout);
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
  async #open({ kind }: Row): Promise<string> {
    let topic: string = kind;
    if (kind === 'bulk') {
      this.#heavyTopic ??= `heavy-${++this.#heavyTopics}`;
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

  /** Compilers and collectors go on working after a load, and would slow down the next system. */
  async #awaitIdle(): Promise<void> {
    for (let pauses = 0; pauses < PAUSES_MAX; pauses++) {
      const before = this.#cpuMicros();
      await sleep(PAUSE_MILLISECONDS);
      if (this.#cpuMicros() - before < IDLE_CORES_MAX * PAUSE_MILLISECONDS * 1000) return;
    }
  }

  #cpuMicros(): number {
    const { servers, client } = this.#processes;
    return [...servers, client].reduce((sum, { pid = 0 }) => sum + cpuMicrosOf(pid), 0);
  }

  async #ask(command: Command): Promise<Answer> {
    const text = JSON.stringify(command);
    this.#processes.client.stdin?.write(`${text}\n`);
    const signal = AbortSignal.timeout(ANSWER_MILLISECONDS_MAX);
    const [line] = await once(this.#answers, 'line', { signal }).catch(() => {
      throw new Error(`${this.name} did not finish within ${ANSWER_MILLISECONDS_MAX / 1000} s: ${text}`);
    });
    return JSON.parse(line);
  }
}
