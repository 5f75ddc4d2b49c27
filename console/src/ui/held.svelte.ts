/**
 * A live list whose rows keep their places while `holding` is true. Their content still updates.
 * New rows are added at the end, and rows that have gone stay until the hold ends.
 */
export class Held<T> {
  rows = $state.raw<T[]>([]);
  /** How many rows were added at the end instead of in their place. */
  added = $state(0);

  constructor(source: () => T[], key: (item: T) => string, holding: () => boolean) {
    let shown: T[] = [];
    let placed = 0;
    $effect.pre(() => {
      const items = source();
      if (holding()) {
        const fresh = new Map(items.map((item) => [key(item), item]));
        const kept = shown.map((old) => fresh.get(key(old)) ?? old);
        for (const item of shown) fresh.delete(key(item));
        shown = [...kept, ...fresh.values()];
      } else {
        [shown, placed] = [items, items.length];
      }
      [this.rows, this.added] = [shown, shown.length - placed];
    });
  }
}
