/** What an import is given, how it ended, and how the command reports that. */
import { SeriatimError, type SeriatimErrorCode } from '@seriatim/client';
import { count } from '@seriatim/protocol/words';
import { fieldOf } from '../input/json-group.ts';
import { shown } from '../input/parser.ts';
import { flagOf, InputError, type InputOptions, type InputRecord, TABLE_OPTIONS } from '../input/records.ts';
import type { TopicOptions } from '../options/usage.ts';
import { errorText } from '../output/error-text.ts';
import { note, type Terminal, write, writeJson } from '../output/terminal.ts';
import { safe } from '../output/text.ts';
import { OtherInputError, type Resumption, UncomparedError } from './resumption.ts';

const RANGES_SHOWN_MAX = 20;

/** Advice for the errors after which it does not help to run the same command again. */
const RESUME_ADVICE: Partial<Record<SeriatimErrorCode, string>> = {
  PRODUCER_FENCED: 'A newer run with the same --resume name has taken over, and stores the rest.',
  WRITER_UNKNOWN:
    'This name cannot go on in that group. See what the group has with `npx seriatim read TOPIC --group GROUP`, remove its lines from the input, and import its missing lines under a new name.',
};

const UNSEEN_GROUPS =
  'warning: you have no right to read the topic, so the command could not look for other groups of earlier runs. If an earlier run had another --group-field or --encoding, its lines are now stored twice.';

/** Options of `produce --file`. */
export interface ImportOptions extends TopicOptions, InputOptions {
  /** The file that gets the lines that are not stored. */
  readonly failed?: string;
  /** The name of an import that can be repeated. */
  readonly resume?: string;
}

/** The user has pressed Ctrl-C, or the process got SIGTERM. */
export class Interruption extends Error {}

/** How a run of an import ended. */
export interface ImportResult {
  /** The fields that `--json` always has. `sent` is the sum of `acknowledged` and `failed`. */
  readonly tally: Readonly<
    Record<'sent' | 'acknowledged' | 'failed' | 'duplicates' | 'groups' | 'seconds', number>
  >;
  /** Null without `--resume`. */
  readonly resumed: Pick<Resumption, 'skipped' | 'uncompared' | 'mayHaveLostGroup'> | null;
  readonly isRepeatable: boolean;
  /** Number of the input's records; null unless all were checked first. */
  readonly total: number | null;
  /** Number of the last line that was sent; 0: none. */
  readonly lastLine: number;
  /** Numbers of the failed lines that might be stored, in their order. */
  readonly uncertain: readonly number[];
  /**
   * What `--failed` got. `all`: every line that is not stored. `read`: those of the part that was
   * read. `copy`: the whole input as it is. `nothing`: nothing that the user can rely on.
   */
  readonly failedFileHas: 'all' | 'read' | 'copy' | 'nothing';
  /** The first record that `--failed` got. */
  readonly firstKept: InputRecord | undefined;
  /** What the user was told about the input. */
  readonly inputNotes: readonly string[];
  /** What stopped the run, and what went wrong after that. */
  readonly errors: readonly unknown[];
}

/** Says what is stored and, if lines are missing, why and how to go on. True: all are stored. */
export async function report(
  terminal: Terminal,
  options: ImportOptions,
  result: ImportResult,
): Promise<boolean> {
  const { tally, resumed, total, errors, uncertain } = result;
  // An interruption can come when the last lines of a file are already in flight.
  const isAllSent = tally.sent + (resumed?.skipped ?? 0) === total;
  const isComplete =
    tally.failed === 0 && errors.every((error) => isAllSent && error instanceof Interruption);
  const notes = [resumed?.mayHaveLostGroup ? UNSEEN_GROUPS : ''];
  const json = {
    ...tally,
    ...(resumed === null ? {} : { skipped: resumed.skipped, uncompared: resumed.uncompared }),
    ...(isComplete ? {} : { lastLineSent: result.lastLine, uncertainLines: uncertain }),
    ...warningsField([...result.inputNotes, ...notes]),
  };
  if (!isComplete) notes.push(...errors.map(safeErrorText), ...howToGoOn(options, result));
  const isRefused = tally.sent === 0 && errors[0] instanceof InputError;
  try {
    if (options.json) await writeJson(terminal, json);
    else if (!isRefused) await write(terminal.stdout, `${tallyText(result)}\n`);
  } catch {
    // Ctrl-C also ends the reader of a pipe. The notes and the exit code still matter.
    notes.unshift(tallyText(result));
  }
  for (const text of notes) if (text !== '') note(terminal, text);
  return isComplete;
}

/** The field `warnings` of `--json`, if there is a warning among `notes`. */
export function warningsField(notes: readonly string[]): { warnings?: readonly string[] } {
  const warnings = notes.flatMap((text) => /^warning: (.*)/s.exec(text)?.[1] ?? []);
  return warnings.length === 0 ? {} : { warnings };
}

function tallyText({ tally, resumed }: ImportResult): string {
  const { acknowledged, groups, seconds, duplicates, failed } = tally;
  const stored = `${count(acknowledged, 'message')} stored in ${count(groups, 'group')}, in ${seconds} s`;
  const again = duplicates === 0 ? '' : `, ${duplicates} were stored already`;
  const earlier = resumed?.skipped ? `; skipped ${count(resumed.skipped, 'line')} of earlier runs` : '';
  return `${stored}${again}${earlier}${failed === 0 ? '' : `; ${failed} FAILED`}`;
}

function safeErrorText(error: unknown): string {
  if (error instanceof SeriatimError) {
    return errorText(new SeriatimError(error.code, safe(error.message)), false);
  }
  return safe(errorText(error, false));
}

function howToGoOn(options: ImportOptions, result: ImportResult): string[] {
  const { tally, uncertain, isRepeatable, lastLine, errors, total } = result;
  const upTo = `The input is ${tally.failed === 0 ? 'stored' : 'sent'} up to line ${lastLine}`;
  if (options.resume !== undefined) {
    return [errors.length > 0 && tally.acknowledged > 0 ? `${upTo}.` : '', resumeText(errors[0])];
  }
  const kept = failedFileText(options, result);
  if (tally.acknowledged === 0 && uncertain.length === 0) {
    return [
      `Nothing was stored, so you can import the whole ${isRepeatable ? 'file' : 'input'} again.`,
      kept,
    ];
  }
  const state = `${upTo} (${count(tally.sent, 'record')}).`;
  const rest = total === null ? 'The rest' : `The rest (${count(total - tally.sent, 'record')})`;
  const unsent = tally.sent === total ? '' : ` ${rest} was not sent.`;
  return [
    errors.length > 0 ? state + unsent : '',
    uncertainText(uncertain),
    kept ||
      'To go on, import only the lines that are missing: the same command would store the others again. An import with --resume NAME can be repeated.',
  ];
}

function resumeText(error: unknown): string {
  if (error instanceof OtherInputError) {
    return 'To go on, use the input of the earlier runs; you can append lines to it. For another input, give --resume another name.';
  }
  if (error instanceof UncomparedError) {
    return 'If this is the input of the earlier runs, give --allow uncompared. For another input, give --resume another name.';
  }
  if (error instanceof InputError) {
    return 'To go on, correct the input or the options, and keep the name of --resume. The next run stores only the lines that are missing.';
  }
  const advice = error instanceof SeriatimError ? RESUME_ADVICE[error.code] : undefined;
  const when = error instanceof Interruption ? 'To go on' : 'When the cause is fixed';
  return advice ?? `${when}, run the same command again. It stores only the lines that are missing.`;
}

function failedFileText(options: ImportOptions, { failedFileHas, firstKept }: ImportResult): string {
  if (options.failed === undefined) return '';
  const path = safe(options.failed);
  const how = otherOptionsText(options, firstKept);
  switch (failedFileHas) {
    case 'all':
      return `${path} has every line that is not stored, as NDJSON. To go on, import that file${how}.`;
    case 'read':
      return `${path} lacks the part of the input that could not be read. To go on, import that file${how}, and then the rest of the input.`;
    case 'copy':
      return `${path} is a copy of the whole file.`;
    case 'nothing':
      return `${path} does not have the missing lines. Do not import it.`;
  }
}

/** Says which options differ for the file of `--failed`, which has this `record`. */
function otherOptionsText(options: ImportOptions, record: InputRecord | undefined): string {
  const flags = (['encoding', 'format', ...TABLE_OPTIONS] as const).filter(
    (flag) => options[flag] !== undefined,
  );
  const without = flags.length === 0 ? '' : `, without ${flags.map(flagOf).join(' and ')}`;
  const fields: object = JSON.parse(`${record?.value ?? '{}'}`);
  if (fieldOf(fields, options.groupField) !== undefined) return without;
  // The name of a CSV column can differ in case and spaces, but a JSON field must match exactly.
  const plain = (name: string): string => name.normalize().replace(/\s/g, '').toLowerCase();
  const field = Object.keys(fields).find((name) => plain(name) === plain(options.groupField));
  return field === undefined ? without : ` with --group-field ${safe(shown(field))}${without}`;
}

function uncertainText(lines: readonly number[]): string {
  if (lines.length === 0) return '';
  const ranges: [number, number][] = [];
  for (const line of lines) {
    const last = ranges.at(-1);
    if (last !== undefined && line <= last[1] + 1) last[1] = line;
    else ranges.push([line, line]);
  }
  const which =
    ranges.length > RANGES_SHOWN_MAX
      ? `some from ${lines[0]} to ${lines.at(-1)}`
      : ranges.map(([from, to]) => (from === to ? from : `${from} to ${to}`)).join(', ');
  return `${count(lines.length, 'failed line')} might be stored all the same. Line numbers in the input: ${which}. Another import can store these lines twice.`;
}
