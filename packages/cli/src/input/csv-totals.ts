import { isBlank, type Row } from './csv-rows.ts';
import { doubt, type Notify, shown } from './parser.ts';

const LABEL =
  /^(?:(?:grand )?totals?|totale|totaal|sum|summe|somme|suma|ergebnis|gesamt(?:summe|ergebnis)?):?$/i;
/** This label is also the name of a company. */
const COMPANY = /^total$/i;

interface Column {
  /** NaN if the column has other text than numbers. */
  sum: number;
  last: number;
}

/** Adds up the columns of a table, to tell a row of totals from a record whose group is `Total`. */
export class TotalsCheck {
  readonly #groupColumn: number;
  readonly #notify: Notify;
  readonly #columns: readonly Column[];
  #rows = 0;
  #hasWarned = false;

  constructor(columns: number, groupColumn: number, notify: Notify) {
    this.#columns = Array.from({ length: columns }, () => ({ sum: 0, last: 0 }));
    this.#groupColumn = groupColumn;
    this.#notify = notify;
  }

  /** Takes the next row. Throws for a row of totals, and warns of the first that might be one. */
  add(row: Row): void {
    if (LABEL.test(row.cells[this.#groupColumn] ?? '')) this.#check(row);
    this.#rows++;
    for (const [at, column] of this.#columns.entries()) {
      if (Number.isNaN(column.sum)) continue;
      column.last = numberOf(row.cells[at] ?? '');
      column.sum += column.last;
    }
  }

  #check({ cells, line }: Row): void {
    const label = cells[this.#groupColumn] ?? '';
    const others = this.#columns
      .map((column, at) => ({ ...column, cell: cells[at] ?? '' }))
      .toSpliced(this.#groupColumn, 1);
    // A row of totals can have text too, such as a currency.
    const numbers = others.filter(({ sum, cell }) => !isBlank(cell) && !Number.isNaN(sum + numberOf(cell)));
    const matching = numbers.filter(({ sum, cell }) => Math.abs(sum - numberOf(cell)) < 0.01);
    const sums = matching.filter(({ sum }) => sum !== 0);
    // A record can repeat the only row above it, or be the third in a column of 1, 2, 3.
    const isChance = this.#rows < 2 || sums.every(({ sum, last }) => sum === 3 && last === 2);
    const isRecord = COMPANY.test(label) && (isChance || matching.length < numbers.length);
    if (sums.length > 0 && !isRecord) {
      throw doubt(
        line,
        'totals',
        `looks like a row of totals: it has the group ${shown(label)} and the sum of the rows above`,
      );
    }
    // Rounded or filtered rows don't add up to their total.
    const texts = others.filter(({ sum }) => Number.isNaN(sum));
    const lacksTexts = texts.length > 0 && texts.every(({ cell }) => isBlank(cell));
    if (this.#hasWarned || (sums.length === 0 && !lacksTexts)) return;
    this.#hasWarned = true;
    this.#notify(
      `warning: line ${line} is read as a record of the group ${shown(label)}, but it might be a row of totals.`,
    );
  }
}

/** Reads `1,234.50`, `1.234,50` and `$ 12`. A mark before exactly three digits groups thousands. */
function numberOf(cell: string): number {
  return Number(cell.replace(/[\s'\p{Sc}]|[.,](?=\d{3}(?!\d))/gu, '').replace(',', '.'));
}
