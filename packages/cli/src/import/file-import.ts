import { accessSync, constants } from 'node:fs';
import { Cluster, type OrderedProducer } from '@seriatim/client';
import { count } from '@seriatim/protocol/words';
import { Input, type InputRecord } from '../input/records.ts';
import { lastingClusterOf } from '../options/clients.ts';
import { note, Progress, percent, type Terminal } from '../output/terminal.ts';
import { safe } from '../output/text.ts';
import { checkedBatches, type Line, unlessAborted } from './checked-batches.ts';
import { FailedFile, setAside } from './failed-file.ts';
import { type ImportOptions, type ImportResult, Interruption } from './import-result.ts';
import { type Failure, LINES_IN_FLIGHT_MAX, LineSender } from './line-sender.ts';
import { Resumption } from './resumption.ts';
import { longestTally } from './tallies.ts';

const FAILURES_SHOWN_MAX = 5;
/** Groups that a named producer remembers. It asks the broker again for those that it forgot. */
const NAMED_LANES_MAX = LINES_IN_FLIGHT_MAX + 4_096;

/**
 * One run of `produce --file`. It reads a file up to three times, and a pipe only in step 3:
 *
 * 1. It checks every line, so that a bad file stores nothing.
 * 2. If an earlier run with the same name has stored lines, it compares them with the file.
 * 3. It sends the lines that are missing.
 */
export class FileImport {
  readonly #terminal: Terminal;
  readonly #options: ImportOptions;
  readonly #progress: Progress;
  readonly #cluster: Cluster;
  readonly #producer: OrderedProducer;
  readonly #sender: LineSender;
  readonly #resumption: Resumption | null;
  readonly #reading = new AbortController();
  /** Numbers of the lines whose outcome is unknown. They were all in flight at the same time. */
  readonly #uncertain: number[] = [];
  readonly #input: Input;
  #failedFile: FailedFile | null = null;
  #failedFileHas: ImportResult['failedFileHas'] = 'nothing';
  /** Number of the file's records, after step 1; null for a pipe. */
  #total: number | null = null;
  #failed = 0;
  readonly #errors: unknown[] = [];

  constructor(terminal: Terminal, options: ImportOptions) {
    const { topic, resume: name, timeout } = options;
    this.#terminal = terminal;
    this.#options = options;
    this.#progress = new Progress(terminal);
    this.#input = new Input(options, (text) => this.#note(text));
    this.#cluster = new Cluster(lastingClusterOf(options));
    // With the prefix and the topic in its name, the import fences no application and no import
    // into another topic. A producer without a name keeps the high default of `lanesMax`: it takes
    // a new id whenever it reaches that limit, and many ids would evict named producers from
    // their groups.
    const named =
      name === undefined ? {} : { producerName: `import/${topic}/${name}`, lanesMax: NAMED_LANES_MAX };
    this.#producer = this.#cluster.producer({ timeout, ...named });
    this.#sender = new LineSender(this.#producer, topic, {
      settled: (failures) => this.#settled(failures),
      stopped: (error) => this.#stop(error, true),
    });
    const allowsUncompared = options.allow?.includes('uncompared') === true;
    this.#resumption =
      name === undefined
        ? null
        : new Resumption(this.#cluster, this.#producer, { topic, name, timeout, allowsUncompared });
  }

  /** Never rejects: the result has the errors. */
  async run(): Promise<ImportResult> {
    const started = performance.now();
    const { isRepeatable } = this.#input;
    const callOff = this.#terminal.onInterrupt?.(() => this.#interrupt());
    try {
      // A wrong path must not empty the file of `--failed`.
      if (this.#options.file !== '-') accessSync(this.#options.file, constants.R_OK);
      if (isRepeatable) {
        await this.#check();
        await this.#compare();
      }
      await this.#send();
    } catch (error) {
      this.#stop(error, false);
    }
    await this.#sender.settled();
    await this.#producer.close();
    this.#cluster.close();
    try {
      this.#failedFile?.close();
    } catch (error) {
      this.#failedFileHas = 'nothing';
      this.#errors.push(error);
    }
    this.#progress.end();
    callOff?.();
    const { sent, acknowledged, duplicates, groups, lastLine } = this.#sender;
    const seconds = Math.round(performance.now() - started) / 1000;
    return {
      tally: { sent, acknowledged, failed: this.#failed, duplicates, groups: groups.size, seconds },
      resumed: this.#resumption,
      isRepeatable,
      total: this.#total,
      lastLine,
      uncertain: this.#uncertain,
      failedFileHas: this.#failedFileHas,
      firstKept: this.#failedFile?.first,
      inputNotes: this.#input.notes(),
      errors: this.#errors,
    };
  }

  async #check(): Promise<void> {
    const { file, failed } = this.#options;
    let total = 0;
    try {
      for await (const records of this.#batches()) {
        total += records.length;
        this.#resumption?.expect(records);
        this.#progress.show(() => `${percent(this.#input.fraction())}${count(total, 'line')} checked`);
      }
    } catch (error) {
      if (failed === undefined) throw error;
      this.#stop(error, false);
      this.#failedFile = new FailedFile(failed);
      await this.#failedFile.appendFile(file);
      this.#failedFileHas = 'copy';
      throw error;
    }
    this.#total = total;
  }

  async #compare(): Promise<void> {
    const resumption = this.#resumption;
    if (resumption === null || !(await unlessAborted(() => resumption.hasBegun(), this.#reading.signal)))
      return;
    try {
      for await (const _ of this.#missing()) {
        const { skipped } = resumption;
        this.#progress.show(
          () => `${percent(this.#input.fraction())}${count(skipped, 'stored line')} compared`,
        );
      }
    } finally {
      resumption.rewind();
    }
  }

  async #send(): Promise<void> {
    const { failed } = this.#options;
    if (failed !== undefined) {
      // A pipe might be reading that file, which can be the only copy of its lines.
      const earlier = this.#input.isRepeatable ? undefined : setAside(failed);
      if (earlier !== undefined) this.#note(`The earlier content of ${failed} is in ${earlier}.`);
      this.#failedFile = new FailedFile(failed);
      this.#failedFileHas = 'read';
    }
    for await (const lines of this.#missing()) {
      const unsent = await this.#sender.send(lines);
      this.#showProgress();
      if (unsent.length === 0) continue;
      await this.#sender.settled();
      this.#keep(unsent);
    }
    if (this.#failedFileHas === 'read') this.#failedFileHas = 'all';
  }

  #batches(): AsyncIterable<readonly InputRecord[]> {
    return checkedBatches(this.#input, longestTally(this.#options.resume), this.#reading.signal);
  }

  /** Gives the lines that earlier runs have not stored. */
  async *#missing(): AsyncGenerator<readonly Line[], void, void> {
    const resumption = this.#resumption;
    for await (const records of this.#batches()) {
      yield resumption === null
        ? records
        : unlessAborted(() => resumption.missing(records), this.#reading.signal);
    }
    resumption?.finish();
  }

  #interrupt(): void {
    this.#note('Waiting for the messages in flight. Press Ctrl-C again to end at once.');
    // The rest of a checked file can go to `--failed`. A pipe might never end.
    this.#stop(new Interruption('interrupted'), this.#total !== null);
  }

  /** Sends no more lines. With `mayRead`, the rest of the input is still copied to `--failed`. */
  #stop(error: unknown, mayRead: boolean): void {
    if (!this.#errors.includes(error)) this.#errors.push(error);
    this.#sender.stop();
    if (!mayRead || this.#failedFile === null) this.#reading.abort(error);
  }

  #settled(failures: readonly Failure[]): void {
    for (const { line, error } of failures) {
      const isUncertain = error.outcome === 'unknown';
      if (isUncertain) this.#uncertain.push(line.line);
      if (this.#failed++ >= FAILURES_SHOWN_MAX) continue;
      const stored = isUncertain ? ' (it may be stored all the same)' : '';
      const text = `line ${line.line}, group ${line.group}: ${error.code}: ${error.message}${stored}`;
      this.#note(text);
    }
    if (failures.length > 0) this.#keep(failures.map(({ line }) => line));
    this.#showProgress();
  }

  #keep(lines: readonly Line[]): void {
    try {
      if (this.#failedFileHas !== 'nothing') this.#failedFile?.append(lines);
    } catch (error) {
      this.#failedFileHas = 'nothing';
      this.#stop(error, false);
    }
  }

  #note(text: string): void {
    this.#progress.end();
    note(this.#terminal, safe(text));
  }

  #showProgress(): void {
    this.#progress.show(() => {
      const { acknowledged } = this.#sender;
      const done = acknowledged + this.#failed + (this.#resumption?.skipped ?? 0);
      const fraction = this.#total === null ? this.#input.fraction() : done / this.#total;
      return `${percent(fraction)}${count(acknowledged, 'message')} stored, ${this.#failed} failed`;
    });
  }
}
