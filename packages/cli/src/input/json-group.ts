import { type Guess, InputError, listed, refuseRounded, shown } from './parser.ts';

/** A text in quotes. In valid JSON, a search for it never begins inside another text. */
export const JSON_TEXT: string = String.raw`"[^"\\]*(?:\\.[^"\\]*)*"`;

const TEXT_OR_NUMBER = new RegExp(String.raw`${JSON_TEXT}|(-?\d[\d.eE+-]*)`, 'g');
/** Matches if the JSON might have a number that is not written as a plain whole number. */
const UNUSUAL_NUMBER = /[:,[]\s*(?:-0|-?\d+[.eE])/;

/** Says which field has the group. */
export interface GroupOptions {
  readonly groupField: string;
  readonly allow?: readonly Guess[] | undefined;
}

/** Gives the group of a `record`, which was parsed from `json`. A number stays as it is written. */
export function groupOf(record: unknown, json: string, options: GroupOptions, line: number): string {
  const field = options.groupField;
  const group = fieldOf(record, field);
  if (typeof group === 'string' && group !== '') {
    if (!/\p{Surrogate}/u.test(group)) return group;
    // UTF-8 would store all such halves as the same character.
    throw new InputError(line, `line ${line}: the group ${shown(group)} has half of a Unicode character`);
  }
  if (typeof group === 'number') {
    if (Number.isSafeInteger(group) && !UNUSUAL_NUMBER.test(json)) return String(group);
    // JSON.parse rounds numbers, so parse them again as texts.
    const quoted = json.replace(TEXT_OR_NUMBER, (all, number) => (number === undefined ? all : `"${all}"`));
    const digits = String(fieldOf(JSON.parse(quoted), field));
    if (!options.allow?.includes('rounded')) refuseRounded(digits, line);
    return digits;
  }
  if (group === undefined) throw new InputError(line, `line ${line} ${missing(record, field)}`);
  const kind = isContainer(group) ? `holds other fields: ${listed(pathsOf(group, `${field}.`))}` : null;
  throw new InputError(
    line,
    `line ${line}: field ${shown(field)} ${kind ?? `is ${group === '' ? 'empty' : group}`}. ` +
      'A group must be a number, or a text with at least one character.',
  );
}

/** Follows a path such as `customer.id`. A key with a dot in its name wins over a nested field. */
export function fieldOf(value: unknown, path: string): unknown {
  if (!isContainer(value)) return undefined;
  if (hasField(value, path)) return value[path];
  for (let dot = path.lastIndexOf('.'); dot > 0; dot = path.lastIndexOf('.', dot - 1)) {
    const key = path.slice(0, dot);
    const found = hasField(value, key) ? fieldOf(value[key], path.slice(dot + 1)) : undefined;
    if (found !== undefined) return found;
  }
  return undefined;
}

/** True for an object or an array. */
export const isContainer = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null;

/** The `length` of an array and the `constructor` of an object are no fields. */
const hasField = (value: object, key: string): boolean =>
  Object.hasOwn(value, key) && !(key === 'length' && Array.isArray(value));

function missing(record: unknown, field: string): string {
  const text = `has no field ${shown(field)}; it has: ${listed(pathsOf(record, ''))}`;
  const [list] =
    Object.entries(record ?? {}).find(
      ([, value]) => Array.isArray(value) && fieldOf(value[0], field) !== undefined,
    ) ?? [];
  if (list === undefined) return text;
  return `${text}. If the records are in the list ${shown(list)}, pass only that list, for example with jq.`;
}

/** Lists the fields as `--group-field` names them. It does not look into nested arrays. */
function pathsOf(value: unknown, prefix: string): string[] {
  return Object.entries(value ?? {}).flatMap(([key, inner]) => {
    const paths = isContainer(inner) && !Array.isArray(inner) ? pathsOf(inner, `${prefix}${key}.`) : [];
    return paths.length === 0 ? [prefix + key] : paths;
  });
}
