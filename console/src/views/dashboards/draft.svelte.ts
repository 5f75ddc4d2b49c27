import type { Widget } from './model';

/** The unsaved widgets of a dashboard, and the stored ones that they began from. */
export class Draft {
  /** The key follows a widget through changes, so that its chart is not loaded anew. */
  cells = $state.raw<{ key: number; widget: Widget }[]>([]);
  widgets = $derived(this.cells.map((cell) => cell.widget));
  base = $state('');
  changed = $derived(JSON.stringify(this.widgets) !== this.base);
  #keys: number;

  constructor(widgets: Widget[]) {
    this.cells = widgets.map((widget, key) => ({ key, widget }));
    this.base = JSON.stringify(widgets);
    this.#keys = widgets.length;
  }

  add(widget: Widget, at = this.cells.length): void {
    this.cells = this.cells.toSpliced(at, 0, { key: this.#keys++, widget });
  }

  replace(key: number, widget: Widget): void {
    this.cells = this.cells.map((cell) => (cell.key === key ? { key, widget } : cell));
  }

  remove(at: number): void {
    this.cells = this.cells.toSpliced(at, 1);
  }

  move(from: number, to: number): void {
    const cell = this.cells[from];
    if (cell && to >= 0) this.cells = this.cells.toSpliced(from, 1).toSpliced(to, 0, cell);
  }
}

/** Drafts by path. They outlive a visit to another view, but not the tab. */
export const drafts = new Map<string, Draft>();

addEventListener('beforeunload', (event) => {
  if ([...drafts.values()].some((draft) => draft.changed)) event.preventDefault();
});
