/** Numbers and errors as people read and write them. */

const UNITS = [
  [24 * 60 * 60_000, 'day'],
  [60 * 60_000, 'hour'],
  [60_000, 'minute'],
  [1_000, 's'],
  [1, 'ms'],
] as const;

/** Writes a length of time in the largest unit that divides it: `90 s`, `1 minute`, `7 days`. */
export function span(milliseconds: number): string {
  const [length, unit] = UNITS.find(([one]) => milliseconds >= one && milliseconds % one === 0) ?? [1, 'ms'];
  const number = milliseconds / length;
  return unit.endsWith('s') ? `${number} ${unit}` : count(number, unit);
}

/** Writes about how long something took or takes: `9 s`, `3 minutes`. */
export function about(milliseconds: number): string {
  const [length] = UNITS.find(([one]) => milliseconds >= one) ?? [1];
  return span(Math.round(milliseconds / length) * length);
}

/** Writes how far a time is from now: `3 minutes ago`, `in 9 s`. Milliseconds since 1970. */
export function fromNow(time: number): string {
  const distance = time - Date.now();
  return distance > 0 ? `in ${about(distance)}` : `${about(-distance)} ago`;
}

/** Writes a number with its noun: `1 group`, `1,200 groups`. */
export function count(number: number, noun: string): string {
  return `${number.toLocaleString('en')} ${noun}${number === 1 ? '' : 's'}`;
}

/** Says that a subscription misses up to this many messages from its start on. */
export const removedText = (messages: number): string =>
  `The history is incomplete: retention has removed up to ${count(messages, 'message')} that this start asks for.`;

/** Writes bytes: `640 bytes`, `1.5 MB`. */
export function size(bytes: number): string {
  if (bytes < 1_000) return count(bytes, 'byte');
  const power = Math.min(4, Math.floor(Math.log10(bytes) / 3));
  return `${Number((bytes / 1_000 ** power).toPrecision(3))} ${['', 'kB', 'MB', 'GB', 'TB'][power]}`;
}

/** Reads a size such as `500MB` or `2GiB`. A number alone is in bytes. */
export function readSize(text: string): number | undefined {
  const [, digits, prefix = ' ', binary] = /^(\d+) ?(?:([KMGT])(I)?B)?$/.exec(text.toUpperCase()) ?? [];
  const bytes = Number(digits) * (binary === undefined ? 1000 : 1024) ** ' KMGT'.indexOf(prefix);
  return Number.isSafeInteger(bytes) ? bytes : undefined;
}

/**
 * A stack frame of JavaScript, Java, .NET, Python (with its source lines), Go or Ruby. The limit on
 * a reason's length might have cut the last frame.
 */
const FRAME = /\n[ \t]+(?:at .*|at?$|\.\.\. .*|File ".*(?:\r?\n {4}.*)*|(?:from )?\S+\.(?:go|rb):\d.*)/g;

/** Writes an error's text on one line, without its stack frames. */
export const reasonInOneLine = (reason: string): string =>
  reason
    .trim()
    .replace(FRAME, '')
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '')
    .join(' ');

const CONTROL = /[\p{Cc}\p{Bidi_Control}]/gu;

/**
 * Writes control characters as `\u001b`, so that a name or an error from a stranger can't steer a
 * terminal or forge a line. JSON keeps its meaning if it has no white space between its tokens.
 */
export const escapeControls = (text: string): string =>
  text.replace(CONTROL, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);
