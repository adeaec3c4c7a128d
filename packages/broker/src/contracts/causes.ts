/** Finds the cause of a failure, selects parked groups, and adds up the figures of causes. */
import { createHash } from 'node:crypto';
import { ALL_CAUSES, type CauseFigures } from './repair.ts';
import type { ParkedFilter } from './subscription.ts';

const TEXT_LENGTH_MAX = 300;
export const EXAMPLES_MAX = 3;
/** Texts that {@link remembering} keeps for one function. */
const KNOWN_TEXTS_MAX = 1_024;
/** Stack lines of JavaScript, Java, .NET and Python. A change here changes the ids of causes. */
const STACK_LINE = /^\s+(?:at |at?$|File "|\.\.\. )/;
/** A shorter name of a group may be an ordinary word of the reason. */
const GROUP_LENGTH_MIN = 3;

/** Parts that say what kind of failure it is, although they have digits or quotes. */
const KIND = [
  /"?\b(?:HTTP(?:\/[\d.]+)?|status(?:_?code)?|code)"?:? ?[1-5]\d\d\b/,
  /\((?:reading|setting) '[a-z_]+'\)/,
  /"(?:error|message|reason|detail|title|type|code|status)": ?"[^"]*"/,
  /(?<=[{,]\s{0,9})"[a-z_]+":/,
];
const QUOTED = /"[^"]*(?:"|$)|(?<!\w)'[^']*'/;
/** Letters and digits, also if punctuation joins them as in `ann@example.com` or `1,024.50`. */
const WORD = /(?:(?<!\S)-)?[\p{LC}\p{N}_]+(?:(?:[-.@+]|(?<=\d)[,:](?=\d))[\p{LC}\p{N}_]+)*/gu;
/** Has a digit, is an address, is hexadecimal, or looks like `cus_NffrFeUf`. */
const ID = /\p{N}|@|^[a-f]{8,}$|^[a-z]+_(?=[a-z]*[A-Z])[A-Za-z]{8,}$/u;

const PART = new RegExp(
  `(${KIND.map(({ source }) => source).join('|')})|(${QUOTED.source})|${WORD.source}`,
  'giu',
);

export type NamedCause = Pick<CauseFigures, 'id' | 'text'>;

/** The groups of one cause share one object. */
const nameOnce = remembering(named);

/** The reason without stack lines, and with `*` for ids, numbers and the name of the group. */
export function causeOf(reason: string, group: string): NamedCause {
  return nameOnce(masked(withoutName(withoutStackLines(reason), group)));
}

/** A {@link causeOf} for one walk over many groups. It works on equal texts only once. */
export function causeFinder(): typeof causeOf {
  const shorten = remembering(withoutStackLines);
  const find = remembering((text) => nameOnce(masked(text)));
  return (reason, group) => find(withoutName(shorten(reason), group));
}

function remembering<Result>(compute: (text: string) => Result): (text: string) => Result {
  const known = new Map<string, Result>();
  return (text) => {
    const result = known.get(text) ?? compute(text);
    if (known.size >= KNOWN_TEXTS_MAX) known.clear();
    known.set(text, result);
    return result;
  };
}

function withoutStackLines(reason: string): string {
  return reason
    .split('\n')
    .filter((line) => !STACK_LINE.test(line))
    .join(' ');
}

function masked(text: string): string {
  return withoutIds(text)
    .replace(/\s+/g, ' ')
    .replace(/\*(?:,? \*)+/g, '*')
    .trim();
}

function named(whole: string): NamedCause {
  const id = createHash('sha256').update(whole).digest('hex').slice(0, 10);
  return { id, text: whole.slice(0, TEXT_LENGTH_MAX).toWellFormed() || 'no reason given' };
}

function withoutIds(text: string): string {
  return text.replace(PART, (part, kind?: string, quoted?: string) => {
    // A message within JSON may have ids of its own.
    if (kind !== undefined) return part.replace(/(?<=: ?")[^"]*(?="$)/, withoutIds);
    return quoted !== undefined || ID.test(part) ? '*' : part;
  });
}

/** A name with a digit needs no search: its id is masked like any other. */
function withoutName(text: string, group: string): string {
  if (group.length < GROUP_LENGTH_MIN || /\d/.test(group)) return text;
  const isInWord = (at: number): boolean => /[\p{L}\p{N}_@-]/u.test(text.charAt(at));
  return text.replaceAll(group, (name, at: number) =>
    isInWord(at - 1) || isInWord(at + name.length) ? name : '*',
  );
}

/** True if the filter selects a parked group. `cause` gives the id of the group's cause. */
export function selects(filter: ParkedFilter, group: string, cause: () => string): boolean {
  if (!group.startsWith(filter.prefix) || (filter.after !== '' && group <= filter.after)) return false;
  return filter.cause === '' || filter.cause === ALL_CAUSES || filter.cause === cause();
}

/** The order of {@link ParkedFilter.after}. */
export const byGroupName = (a: { readonly group: string }, b: { readonly group: string }): number =>
  a.group < b.group ? -1 : Number(a.group > b.group);

/** Adds the figures of some groups to those of their cause. */
export function addCause(causes: Map<string, CauseFigures>, more: CauseFigures): void {
  const known = causes.get(more.id);
  if (known === undefined) {
    causes.set(more.id, more);
    return;
  }
  const { id, text, examples } = known;
  causes.set(id, {
    id,
    text,
    groups: known.groups + more.groups,
    waiting: known.waiting + more.waiting,
    firstMs: Math.min(known.firstMs, more.firstMs),
    lastMs: Math.max(known.lastMs, more.lastMs),
    examples:
      examples.length < EXAMPLES_MAX ? [...examples, ...more.examples].slice(0, EXAMPLES_MAX) : examples,
  });
}

/** The causes with the most groups. */
export const largestCauses = <One extends CauseFigures>(causes: Iterable<One>, count: number): One[] =>
  [...causes].sort((a, b) => b.groups - a.groups || a.firstMs - b.firstMs).slice(0, count);
