import { sortBy, type Key } from '../format/order';

export interface Column<T> {
  /** Unique in its table. */
  title: string;
  /** Without it the column holds no data, and only screen readers get its title. */
  by?: (row: T) => Key;
  class?: string;
  hint?: string;
}

/** The column that the user has sorted a table by. */
export class Sort {
  /** Undefined while the table has its own order. */
  column = $state<string>();
  descending = $state(false);
  #changed?: () => void;

  constructor(changed?: () => void) {
    this.#changed = changed;
  }

  /** Goes from ascending to descending, and then back to the table's own order. */
  toggle(column: string): void {
    const again = column === this.column;
    [this.column, this.descending] = again && this.descending ? [undefined, false] : [column, again];
    this.#changed?.();
  }

  apply<T>(rows: T[], columns: Column<T>[]): T[] {
    const by = columns.find(({ title }) => title === this.column)?.by;
    return by ? sortBy(rows, by, this.descending) : rows;
  }
}
