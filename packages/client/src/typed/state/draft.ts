import { STATE_BYTES_MAX } from '@seriatim/protocol';
import { SeriatimError } from '../../contracts/error.ts';
import { type Conversion, conversionOf, nameOf } from './conversion.ts';
import { isSame, type JsonTree } from './json-tree.ts';
import { Matches } from './matches.ts';
import { Origins, type Reading } from './origins.ts';

/** A trial can have old fields that the result lacks. */
const LENGTH_MAX = 2 * STATE_BYTES_MAX;

/**
 * Something stored that the new state can keep: a field that the type does not write, or the stored
 * form of a value that the step has not changed. Records with the same fields share their pieces.
 */
export interface Piece {
  readonly type: 'field' | Conversion;
  /** The type has made another kind of value of it, such as a Set, which is hardly valid input. */
  readonly isRetyped: boolean;
}

/** A step's new state, with the stored pieces that can go into it. */
export class Draft {
  readonly #now: JsonTree;
  readonly #keepsValues: boolean;
  readonly #origins: Origins;
  readonly #matches: Matches;
  /** By the fields of a record, and then by the piece's type and name. */
  readonly #pieces = new Map<string, Map<string, Piece>>();
  readonly #byRecord = new Map<JsonTree | undefined, Map<string, Piece>>();
  #keeps: (piece: Piece) => boolean = () => true;
  #isVerbatim = false;

  /**
   * Without `keepsValues`, the step means each value that it gives. With `isQuick`, the unknown
   * fields of all unchanged parts are one piece. See {@link Matches} for errors.
   */
  constructor(readings: readonly Reading[], now: JsonTree, keepsValues: boolean, isQuick: boolean) {
    this.#now = now;
    this.#keepsValues = keepsValues;
    this.#origins = new Origins(readings);
    this.#matches = new Matches(this.#origins, readings, now, isQuick);
  }

  /** The pieces that the calls of {@link write} have met. */
  get pieces(): Piece[] {
    return [...this.#pieces.values()].flatMap((pieces) => [...pieces.values()]);
  }

  /** The path of a stored field that is at stake. */
  get hiddenPath(): string {
    return this.#origins.hiddenPath(this.#matches.readOf(this.#now)) ?? '';
  }

  /**
   * The new state with some pieces. With `isVerbatim`, each part that the step has not changed is
   * exactly as it is stored. Undefined: JSON can't represent the rest.
   */
  write(keeps: (piece: Piece) => boolean, isVerbatim = false): string | undefined {
    this.#keeps = keeps;
    this.#isVerbatim = isVerbatim;
    return this.#write(this.#now, undefined, '');
  }

  /** `now` is, or lies in, the field `name` of `record`. `unread` is what is stored at its place. */
  #write(now: JsonTree, record: JsonTree | undefined, name: string, unread?: JsonTree): string | undefined {
    const read = this.#matches.readOf(now);
    const stored = read === undefined ? unread : this.#origins.storedOf(read);
    if (this.#matches.isIntact(read) && this.#has('field', undefined, null)) return stored?.json;
    const isWhole =
      this.#isVerbatim || now.shape === 'leaf' || now.isCollection || now.shape !== stored?.shape;
    if (isWhole && stored !== undefined && this.#isUntouched(now, read)) {
      if (now.shape === 'leaf' && stored.text === now.text) return now.json ?? stored.json;
      if (this.#has(conversionOf(stored, now), record, name, kindOf(stored) !== kindOf(now)))
        return stored.json;
    }
    if (now.isCollection) return undefined;
    const hasUnread = now.shape === 'object' && unread?.shape === 'object';
    if (!this.#matches.isOpened(now) && !hasUnread) return now.json;
    const own = stored?.shape === now.shape ? stored : undefined;
    const texts =
      now.shape === 'object' ? this.#fields(now, read, own) : this.#elements(now, own, record, name);
    if (texts.includes(undefined)) return undefined;
    // Each copy of a record gets its stored fields, so the text could become huge.
    if (texts.reduce((sum, text) => sum + (text?.length ?? 0), 0) > LENGTH_MAX)
      throw new SeriatimError(
        'MESSAGE_TOO_LARGE',
        `the state with its stored fields has over ${STATE_BYTES_MAX} bytes`,
      );
    return now.shape === 'object' ? `{${texts}}` : `[${texts}]`;
  }

  #fields(now: JsonTree, read: JsonTree | undefined, stored: JsonTree | undefined): (string | undefined)[] {
    const record = read ?? now;
    const links = read && this.#origins.open(read);
    const respelled = new Set<string>();
    const texts = Array.from(now.parts, ([key, part]) => {
      // A type of another client can leave out an object whose own fields are all empty.
      const isUnread = now.source === undefined && !read?.parts.has(key);
      const json = this.#write(part, record, key, isUnread ? stored?.parts.get(key) : undefined);
      const storedKey = (stored && this.#origins.storedKeyOf(read?.parts.get(key))) ?? key;
      const isRespelled = storedKey !== key && nameOf(storedKey) === nameOf(key) && !now.parts.has(storedKey);
      if (isRespelled && this.#has('spelling', record, null)) respelled.add(storedKey);
      return json && `${JSON.stringify(respelled.has(storedKey) ? storedKey : key)}:${json}`;
    });
    for (const [key, part] of stored?.parts ?? []) {
      const isRemoved = now.omitted?.has(key) && !read?.omitted?.has(key);
      if (read?.parts.has(key) || now.parts.has(key) || isRemoved) continue;
      // The old names in one record are one piece, because a map can have many.
      if (this.#has('field', record, links?.has(part) ? null : key) && !respelled.has(key))
        texts.push(`${JSON.stringify(key)}:${part.json}`);
    }
    return texts;
  }

  #elements(
    now: JsonTree,
    stored: JsonTree | undefined,
    record: JsonTree | undefined,
    name: string,
  ): (string | undefined)[] {
    const parts = [...now.parts.values()];
    const texts = parts.map((part) => this.#write(part, record, name));
    const read = this.#matches.readOf(now);
    if (stored === undefined || read === undefined || stored.json === read.json) return texts;
    const elements = [...stored.parts.values()];
    const linked = [...this.#storedPartsOf(read)];
    if (linked.length === elements.length && linked.every((part, at) => part === elements[at])) return texts;

    // The type has sorted or filtered the list.
    if (this.#isUntouched(now, read) && this.#has('value', record, `${name}[]`)) {
      const byStored = new Map(
        parts.map((part, at) => [this.#origins.storedOf(this.#matches.readOf(part)), texts[at]]),
      );
      return elements.map((part) => byStored.get(part) ?? part.json);
    }
    const shown = new Set(linked);
    const hidden = elements.filter((part) => !shown.has(part)).map(({ json }) => json);
    return hidden.length > 0 && this.#has('field', record, `${name}[]`) ? [...texts, ...hidden] : texts;
  }

  #storedPartsOf(read: JsonTree | undefined): Set<JsonTree | undefined> {
    return new Set(Array.from(read?.parts.values() ?? [], (part) => this.#origins.storedOf(part)));
  }

  #isUntouched(now: JsonTree, read: JsonTree | undefined): boolean {
    return this.#keepsValues && read !== undefined && isSame(now, read) && !removesField(now, read);
  }

  #has(type: Piece['type'], record: JsonTree | undefined, name: string | null, isRetyped = false): boolean {
    let pieces = this.#byRecord.get(record);
    if (pieces === undefined) {
      const fields = JSON.stringify([...(record?.parts.keys() ?? [])]);
      pieces = this.#pieces.get(fields) ?? new Map<string, Piece>();
      this.#pieces.set(fields, pieces);
      this.#byRecord.set(record, pieces);
    }
    const key = `${type} ${isRetyped} ${name === null ? '' : `.${type === 'spelling' ? '' : name}`}`;
    const piece = pieces.get(key) ?? { type, isRetyped };
    pieces.set(key, piece);
    return this.#keeps(piece);
  }
}

const kindOf = ({ json }: JsonTree): string | undefined => json?.[0]?.replace(/[-\d]/, '0').replace('f', 't');

/** True if the handler has set a field to `undefined`, here or further inside. */
function removesField(now: JsonTree, read: JsonTree | undefined): boolean {
  if (now.omitted === undefined) return false;
  if ([...now.omitted].some((key) => !read?.omitted?.has(key))) return true;
  return [...now.parts].some(([key, part]) => removesField(part, read?.parts.get(key)));
}
