import type { Answer, CallersLoad, Command } from './clients/commands.ts';
import { type Processes, REPLICAS } from './clusters.ts';
import { progress } from './command.ts';
import type { Disk } from './disk.ts';
import { growthOf } from './file-sizes.ts';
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
/** A load gathers or spreads the leaders of a topic in about 5 s. NATS never spreads them. */
const MOVE_SECONDS_MAX = 16;

/** Two systems can share their servers, so the names of topics are counted for all. */
let heavyTopics = 0;

const isBulk = ({ kind }: Row): boolean => kind === 'bulk' || kind === 'json';

/** A running cluster with its client process: one column of the table. */
export class System {
  readonly name: string;
  readonly #processes: Processes;
  readonly #client: Dialogue;
  readonly #disk: Disk;
  readonly #jsonFile: string;
  /** Heavy loads fill the disk, so their topic is deleted again and again. */
  #heavyTopic: string | undefined;

  constructor(name: string, processes: Processes, disk: Disk, jsonFile: string) {
    this.name = name;
    this.#processes = processes;
    this.#client = new Dialogue(name, processes.client);
    this.#disk = disk;
    this.#jsonFile = jsonFile;
  }

  suits({ kind }: Row): boolean {
    return (this.#processes.kind ?? kind) === kind;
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
    if (row.followsLoad && load.type === 'callers') await this.#interrupt(load, topic);
    const diskBytesBefore = isBulk(row) ? await this.#disk.settle() : 0;
    const segments = row.kind === 'json' ? this.#processes.segments : undefined;
    const segmentsBefore = segments?.();
    const leadIn = 'seconds' in load ? await this.#ask({ ...load, topic, seconds: LEAD_IN_SECONDS }) : {};
    const { messages = 0, p99Milliseconds, seconds, cpuMicros } = await this.#timed({ ...load, topic });
    const figures = {
      result: p99Milliseconds ?? messages / seconds,
      cpuMicrosPerMessage: cpuMicros / messages,
    };
    const leaders = await this.#leaders(topic);
    if (!isBulk(row) || load.type !== 'callers') return { ...figures, leaders };

    await this.#awaitIdle();
    const diskBytes = (await this.#disk.settle()) - diskBytesBefore;
    const sent = messages + (leadIn.messages ?? 0);
    if (segments !== undefined) {
      return { ...figures, leaders, storedBytesPerMessage: growthOf(segments(), segmentsBefore) / sent };
    }
    const storedBytes = sent * load.bytes * REPLICAS;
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

  /** Gathers the leaders with `load`, spreads them with the heavy load, and runs `load` again. */
  async #interrupt(load: CallersLoad, topic: string): Promise<void> {
    const before = await this.#loadUntilLedBy(1, load, topic);
    const after = await this.#loadUntilLedBy(REPLICAS, HEAVY_LOAD, topic);
    progress(`Leading nodes: ${this.name} ${before} before the heavy load, and ${after} after it`);
    await this.#ask({ ...load, topic, seconds: AFTER_LOAD_SECONDS - load.seconds - LEAD_IN_SECONDS });
  }

  /** Repeats `load` until so many nodes lead the topic, or the time is up. Tells how many lead. */
  async #loadUntilLedBy(nodes: number, load: CallersLoad, topic: string): Promise<number | undefined> {
    let leaders: number | undefined;
    for (let seconds = 0; leaders !== nodes && seconds < MOVE_SECONDS_MAX; seconds += load.seconds) {
      await this.#ask({ ...load, topic });
      leaders = await this.#leaders(topic);
    }
    return leaders;
  }

  async #leaders(topic: string): Promise<number | undefined> {
    return (await this.#ask({ type: 'leaders', topic })).leaders;
  }

  /** Each kind has its own topic, because a topic's load can decide where its leaders are. */
  async #open(row: Row): Promise<string> {
    const { kind, followsLoad } = row;
    let topic: string = kind;
    if (isBulk(row) || followsLoad) {
      this.#heavyTopic ??= `heavy-${++heavyTopics}`;
      topic = this.#heavyTopic;
    }
    const groups = kind === 'consume' ? BACKLOG_GROUPS : KNOWN_GROUPS;
    const json = kind === 'json' ? this.#jsonFile : undefined;
    await this.#ask({ type: 'open', topic, partitions: PARTITIONS, groups, bytes: MESSAGE_BYTES, json });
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
