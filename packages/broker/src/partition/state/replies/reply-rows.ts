import type { GroupNumber } from '../group-key.ts';

/** Where the reply of one subscription to one message lies in the log. */
export interface ReplyRow {
  readonly offset: number;
  /** Of the entry; 0: the reply is deleted. */
  readonly index: number;
  readonly subscription: number;
  readonly start: number;
  readonly length: number;
  readonly group: GroupNumber;
  /** Of the group's name. An ended group's number can go to another group. */
  readonly nameHash: number;
}

interface Page {
  /** Offset and index of each row. */
  readonly wide: Float64Array;
  /** Its other fields, in the order of {@link ReplyRow}. */
  readonly narrow: Uint32Array;
  /** Only this table may change the page. Others copy it first. */
  readonly owner: object;
}

const PAGE_ROWS = 512;
const WIDE = 2;
const NARROW = 5;
/** A search tests these bits of a group's number first, which is much quicker than a Set. */
const FILTER_MASK = 0x7fff;

/** A queue of rows, 36 bytes each. A row keeps its number, and an empty page is freed. */
export class ReplyRows {
  #first: number;
  #end: number;
  /** The first page has the row {@link first}. */
  #pages: Page[] = [];
  #firstPage: number;
  #owner: object = {};

  constructor(first = 0) {
    this.#first = first;
    this.#end = first;
    this.#firstPage = Math.floor(first / PAGE_ROWS);
  }

  /** The number of the oldest row. */
  get first(): number {
    return this.#first;
  }

  /** The number of the next row. */
  get end(): number {
    return this.#end;
  }

  get memoryBytes(): number {
    return this.#pages.length * PAGE_ROWS * (8 * WIDE + 4 * NARROW);
  }

  offset(row: number): number {
    return this.#page(row).wide[(row % PAGE_ROWS) * WIDE] as number;
  }

  index(row: number): number {
    return this.#page(row).wide[(row % PAGE_ROWS) * WIDE + 1] as number;
  }

  subscription(row: number): number {
    return this.#narrow(row, 0);
  }

  length(row: number): number {
    return this.#narrow(row, 2);
  }

  get(row: number): ReplyRow {
    return {
      offset: this.offset(row),
      index: this.index(row),
      subscription: this.subscription(row),
      start: this.#narrow(row, 1),
      length: this.length(row),
      group: this.#narrow(row, 3) as GroupNumber,
      nameHash: this.#narrow(row, 4),
    };
  }

  /** The rows with this hash. It looks at all rows, which takes about a nanosecond each. */
  withNameHash(hash: number): number[] {
    const rows: number[] = [];
    for (const [place, { narrow }] of this.#pages.entries()) {
      for (let at = 0; at < PAGE_ROWS; at++)
        if (narrow[at * NARROW + 4] === hash) rows.push((this.#firstPage + place) * PAGE_ROWS + at);
    }
    return rows.filter((row) => row >= this.#first && row < this.#end);
  }

  /**
   * Selects the groups that have a reply. A reply of an ended group with the same number counts
   * too. It looks at all rows, so ask for many groups at once.
   */
  groupsWithReplies(groups: readonly GroupNumber[]): ReadonlySet<GroupNumber> {
    const found = new Set<GroupNumber>();
    if (groups.length === 0 || this.#first === this.#end) return found;
    const asked = new Set(groups);
    const filter = new Uint8Array(FILTER_MASK + 1);
    for (const group of groups) filter[group & FILTER_MASK] = 1;
    for (const [place, { narrow }] of this.#pages.entries()) {
      for (let at = 0; at < PAGE_ROWS; at++) {
        const group = narrow[at * NARROW + 3] as GroupNumber;
        if (filter[group & FILTER_MASK] === 0 || !asked.has(group)) continue;
        const row = (this.#firstPage + place) * PAGE_ROWS + at;
        if (row >= this.#first && row < this.#end && this.index(row) > 0) found.add(group);
      }
    }
    return found;
  }

  push(values: ReplyRow): void {
    if (this.#placeOf(this.#end) === this.#pages.length) {
      const [wide, narrow] = [new Float64Array(PAGE_ROWS * WIDE), new Uint32Array(PAGE_ROWS * NARROW)];
      this.#pages.push({ wide, narrow, owner: this.#owner });
    }
    this.set(this.#end++, values);
  }

  set(row: number, { offset, index, subscription, start, length, group, nameHash }: ReplyRow): void {
    const { wide, narrow } = this.#ownPage(row);
    const at = row % PAGE_ROWS;
    wide[at * WIDE] = offset;
    wide[at * WIDE + 1] = index;
    narrow[at * NARROW] = subscription;
    narrow[at * NARROW + 1] = start;
    narrow[at * NARROW + 2] = length;
    narrow[at * NARROW + 3] = group;
    narrow[at * NARROW + 4] = nameHash;
  }

  /** Removes the rows below `first`, which must be at most {@link end}. */
  removeBefore(first: number): void {
    this.#pages = first === this.#end ? [] : this.#pages.slice(this.#placeOf(first));
    this.#first = first;
    this.#firstPage = Math.floor(first / PAGE_ROWS);
  }

  /** Both sides share pages until one changes them. */
  copy(): ReplyRows {
    const copy = new ReplyRows(this.#first);
    copy.#end = this.#end;
    copy.#pages = this.#pages.slice();
    this.#owner = {};
    return copy;
  }

  #placeOf(row: number): number {
    return Math.floor(row / PAGE_ROWS) - this.#firstPage;
  }

  #page(row: number): Page {
    return this.#pages[this.#placeOf(row)] as Page;
  }

  #narrow(row: number, field: number): number {
    return this.#page(row).narrow[(row % PAGE_ROWS) * NARROW + field] as number;
  }

  #ownPage(row: number): Page {
    const page = this.#page(row);
    if (page.owner === this.#owner) return page;
    const own = { wide: page.wide.slice(), narrow: page.narrow.slice(), owner: this.#owner };
    this.#pages[this.#placeOf(row)] = own;
    return own;
  }
}
