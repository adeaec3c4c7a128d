import { isBlank, type Row } from './csv-rows.ts';
import { doubt, shown } from './parser.ts';

const LABEL =
  /^(?:(?:grand )?totals?|totale|totaal|sum|summe|somme|suma|ergebnis|gesamt(?:summe|ergebnis)?):?$/i;

interface Column {
  /** NaN if the column has other text than numbers. */
  sum: number;
}

/** Adds up the columns of a table, to tell a row of totals from a record whose group is `Total`. */
export class TotalsCheck {
  readonly #groupColumn: number;
  readonly #columns: readonly Column[];

  constructor(columns: number, groupColumn: number) {
    this.#columns = Array.from({ length: columns }, () => ({ sum: 0 }));
    this.#groupColumn = groupColumn;
  }

  /** Takes the next row. Throws if it might be a row of totals. */
  add(row: Row): void {
    if (LABEL.test(row.cells[this.#groupColumn] ?? '')) this.#check(row);
    for (const [at, column] of this.#columns.entries()) {
      if (Number.isNaN(column.sum)) continue;
      column.sum += numberOf(row.cells[at] ?? '');
    }
  }

  #check({ cells, line }: Row): void {
    const label = cells[this.#groupColumn] ?? '';
    const others = this.#columns
      .map((column, at) => ({ ...column, cell: cells[at] ?? '' }))
      .toSpliced(this.#groupColumn, 1);
    const hasSum = others.some(({ sum, cell }) => sum !== 0 && Math.abs(sum - numberOf(cell)) < 0.01);
    // Rounded or filtered rows don't add up to their total.
    const texts = others.filter(({ sum }) => Number.isNaN(sum));
    const lacksTexts = texts.length > 0 && texts.every(({ cell }) => isBlank(cell));
    if (!hasSum && !lacksTexts) return;
    const sign = hasSum ? 'the sum of the rows above' : 'no other text';
    throw doubt(line, 'totals', `looks like a row of totals: it has the group ${shown(label)} and ${sign}`);
  }
}

/** Reads `1,234.50`, `1.234,50` and `$ 12`. A mark before exactly three digits groups thousands. */
function numberOf(cell: string): number {
  return Number(cell.replace(/[\s'\p{Sc}]|[.,](?=\d{3}(?!\d))/gu, '').replace(',', '.'));
}
