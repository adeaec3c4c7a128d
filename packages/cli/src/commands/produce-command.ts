import { Buffer } from 'node:buffer';
import { appendFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { type OrderedMessage, OrderedProducer, SeriatimError } from '@seriatim/client';
import { count } from '@seriatim/protocol/words';
import { clusterOf, say } from '../options/clients.ts';
import { type TopicOptions, UsageError } from '../options/usage.ts';
import { note, Progress, type Terminal, write, writeJson } from '../output/terminal.ts';
import { linesOf, openLines } from './line-source.ts';

/** Options of `produce`: a file and the field of its lines that has the group, or one message. */
export interface ProduceOptions extends TopicOptions {
  readonly file?: string;
  readonly groupField?: string;
  /** Gets the lines that failed. */
  readonly failed?: string;
  readonly group?: string;
  readonly value?: string;
  readonly key?: string;
}

/** A line of a file as a message. */
interface Line extends OrderedMessage {
  readonly number: number;
  readonly value: Buffer;
}

interface Tally {
  sent: number;
  acknowledged: number;
  failed: number;
  duplicates: number;
  groups: number;
  seconds: number;
}

/**
 * Limits of one call, and of all calls in flight. They allow full requests, and need little memory.
 */
const LINES_PER_CALL = 512;
const BYTES_PER_CALL = 256 * 1024;
const CALLS_UNDER_WAY = 32;
const BYTES_UNDER_WAY = 8 * 1024 * 1024;
const FAILURES_SHOWN = 5;
const NEWLINE = Buffer.from('\n');

/** `produce`. Returns true if all messages are stored. */
export async function produce(terminal: Terminal, options: ProduceOptions): Promise<boolean> {
  const { file, groupField, failed, group, value } = options;
  if (failed !== undefined && (file === undefined || resolve(failed) === resolve(file))) {
    throw new UsageError('--failed needs --file, and another file than that');
  }
  if (file !== undefined && groupField !== undefined && (group ?? value) === undefined) {
    return produceFile(terminal, { ...options, file, groupField });
  }
  if (group !== undefined && value !== undefined && (file ?? groupField) === undefined) {
    await produceOne(terminal, { ...options, group, value });
    return true;
  }
  throw new UsageError('give either --group and --value for one message, or --file and --group-field');
}

async function produceOne(
  terminal: Terminal,
  options: ProduceOptions & { readonly group: string; readonly value: string },
): Promise<void> {
  const { topic, group, value, key, timeout: timeoutMilliseconds } = options;
  const producer = new OrderedProducer({ ...clusterOf(options), timeoutMilliseconds });
  try {
    const receipt = await producer.send(topic, { group, value, key });
    const { partition, offset, sequence } = receipt;
    const text = `stored as message ${sequence} of ${group}, in partition ${partition}`;
    await say(terminal, options, { partition, offset, sequence }, text);
  } finally {
    await producer.close();
  }
}

/** Makes each line of a file a message. */
async function produceFile(
  terminal: Terminal,
  options: ProduceOptions & { readonly file: string; readonly groupField: string },
): Promise<boolean> {
  if (options.failed !== undefined) writeFileSync(options.failed, '');
  const producer = new OrderedProducer({
    ...clusterOf(options),
    timeoutMilliseconds: options.timeout,
  });
  const started = performance.now();
  const run = new FileProduce(terminal, producer, options);
  const stream = openLines(options.file);
  let broken: unknown = null;
  try {
    await run.all(linesOf(stream), options.file === '-');
  } catch (error) {
    broken = error;
    stream.destroy();
    if (run.unsentFrom > 0) note(terminal, `Line ${run.unsentFrom} and all after it were not sent.`);
  }
  const refused = await run.settled();
  await producer.close();
  const { tally } = run;
  tally.seconds = Math.round(performance.now() - started) / 1000;
  if (options.json) await writeJson(terminal, tally);
  else await write(terminal.stdout, `${tallyText(tally)}\n`);
  broken ??= refused;
  if (broken === null) return tally.failed === 0;
  // An error of one call would say that nothing was changed, but others have stored messages.
  if (!(broken instanceof SeriatimError) || tally.acknowledged === 0) throw broken;
  throw new Error(`${broken.code}: ${broken.message}`);
}

function tallyText({ acknowledged, groups, seconds, duplicates, failed }: Tally): string {
  const stored = `${count(acknowledged, 'message')} stored in ${count(groups, 'group')}, in ${seconds} s`;
  const again = duplicates === 0 ? '' : `, ${duplicates} were stored already`;
  return failed === 0 ? stored + again : `${stored}${again}; ${failed} FAILED`;
}

class FileProduce {
  readonly tally: Tally = { sent: 0, acknowledged: 0, failed: 0, duplicates: 0, groups: 0, seconds: 0 };
  /** First line that is not sent yet; 0: none was read. */
  unsentFrom = 0;
  readonly #terminal: Terminal;
  readonly #producer: OrderedProducer;
  readonly #topic: string;
  readonly #groupField: string;
  readonly #failedFile: string | undefined;
  readonly #groups = new Set<string>();
  readonly #underWay = new Set<Promise<void>>();
  readonly #progress: Progress;
  /** Settles when the failures of all calls so far are reported. */
  #reported: Promise<void> = Promise.resolve();
  #bytesUnderWay = 0;
  #failuresShown = 0;
  #refused: unknown = null;

  constructor(
    terminal: Terminal,
    producer: OrderedProducer,
    { topic, groupField, failed }: ProduceOptions & { readonly groupField: string },
  ) {
    this.#terminal = terminal;
    this.#producer = producer;
    this.#topic = topic;
    this.#groupField = groupField;
    this.#failedFile = failed;
    this.#progress = new Progress(terminal);
  }

  /** If the input `isLive`, lines are sent as they come and do not wait for a full call. */
  async all(lines: AsyncIterable<Buffer | null>, isLive: boolean): Promise<void> {
    let messages: Line[] = [];
    let bytes = 0;
    let number = 0;
    for await (const value of lines) {
      if (value !== null) number++;
      if (value !== null && value.length > 0) {
        if (messages.length === 0) this.unsentFrom = number;
        messages.push({ group: this.#groupOf(value, number), value, number });
        bytes += value.length;
      }
      const isFull = messages.length >= LINES_PER_CALL || bytes >= BYTES_PER_CALL;
      if (!isFull && !(isLive && value === null && messages.length > 0)) continue;
      await this.#send(messages, bytes);
      this.unsentFrom = number + 1;
      messages = [];
      bytes = 0;
    }
    if (messages.length > 0) await this.#send(messages, bytes);
  }

  /** Waits for all calls. Resolves with the error of the first one that was refused, or null. */
  async settled(): Promise<unknown> {
    await Promise.all(this.#underWay);
    this.tally.groups = this.#groups.size;
    this.#progress.end();
    return this.#refused;
  }

  #groupOf(line: Buffer, number: number): string {
    let parsed: unknown;
    try {
      parsed = JSON.parse(line.toString('utf8'));
    } catch (error) {
      throw new Error(`line ${number} is not JSON: ${(error as Error).message}`);
    }
    const group = (parsed as Record<string, unknown> | null)?.[this.#groupField];
    if (typeof group === 'string' && group !== '') return group;
    throw new Error(`line ${number}: field "${this.#groupField}" is not a text with at least one character`);
  }

  async #send(messages: readonly Line[], bytes: number): Promise<void> {
    while (
      this.#underWay.size >= CALLS_UNDER_WAY ||
      (this.#underWay.size > 0 && this.#bytesUnderWay + bytes > BYTES_UNDER_WAY)
    ) {
      await Promise.race(this.#underWay);
    }
    if (this.#refused !== null) throw this.#refused;
    this.tally.sent += messages.length;
    this.#bytesUnderWay += bytes;
    const call = this.#call(messages, this.#reported).finally(() => {
      this.#bytesUnderWay -= bytes;
      this.#underWay.delete(call);
    });
    this.#underWay.add(call);
    this.#reported = this.#reported.then(() => call);
  }

  /** Reports failures after those of the calls `before`, in the order of the file. */
  async #call(messages: readonly Line[], before: Promise<void>): Promise<void> {
    const { tally } = this;
    // Null: the call was refused as a whole. The command ends with that error.
    const errors = new Map<Line, SeriatimError | null>();
    try {
      const result = await this.#producer.sendSettled(this.#topic, messages);
      tally.acknowledged += result.stored;
      tally.duplicates += result.duplicates;
      for (const { index, error } of result.failures) errors.set(messages[index] as Line, error);
    } catch (error) {
      this.#refused ??= error;
      for (const line of messages) errors.set(line, null);
    }
    tally.failed += errors.size;
    for (const line of messages) if (!errors.has(line)) this.#groups.add(line.group);
    this.#progress.show(() => `${count(tally.acknowledged, 'message')} stored, ${tally.failed} failed`);
    if (errors.size === 0) return;
    await before;
    try {
      this.#report(errors);
    } catch (error) {
      this.#refused ??= error;
    }
  }

  /** Shows the first failures, and keeps all lines that failed. */
  #report(errors: ReadonlyMap<Line, SeriatimError | null>): void {
    this.#progress.end();
    for (const [{ number, group }, error] of errors) {
      if (error === null || this.#failuresShown++ >= FAILURES_SHOWN) break;
      const { code, outcome, message } = error;
      const stored = outcome === 'unknown' ? ' (it may be stored all the same)' : '';
      note(this.#terminal, `line ${number}, group ${group}: ${code}: ${message}${stored}`);
    }
    if (this.#failedFile === undefined) return;
    const lines = [...errors.keys()].flatMap(({ value }) => [value, NEWLINE]);
    appendFileSync(this.#failedFile, Buffer.concat(lines));
  }
}
