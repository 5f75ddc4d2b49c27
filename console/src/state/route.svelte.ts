// The URL's fragment holds the view, its filters and the selection: #/alerts?severity=critical.

export type Params = Record<string, string | undefined>;

function format(view: string, params: Params): string {
  const query = new URLSearchParams(Object.entries(params).filter((p): p is [string, string] => Boolean(p[1])));
  return `#/${view}${query.size ? '?' : ''}${String(query).replaceAll('%2F', '/')}`;
}

class Route {
  #hash = $state(location.hash);
  #parts = $derived(/^#\/([^?]*)\??(.*)$/.exec(this.#hash) ?? []);
  view = $derived(this.#parts[1] || 'situation');
  params: Params = $derived(Object.fromEntries(new URLSearchParams(this.#parts[2])));

  constructor() {
    addEventListener('hashchange', () => (this.#hash = location.hash));
  }

  /** The link to a view. */
  to(view: string, params: Params = {}): string {
    return format(view, params);
  }

  /** The link to this view with some parameters changed. */
  with(params: Params): string {
    return format(this.view, { ...this.params, ...params });
  }

  /** The link that opens a context or an alert in the side panel. */
  panel(params: { context?: string; alert?: string; tab?: string } = {}): string {
    return this.with({ context: undefined, alert: undefined, event: undefined, tab: undefined, ...params });
  }

  go(link: string): void {
    location.hash = link;
    this.#hash = link;
  }

  /** Follows a link without a history entry, as while typing or moving with the arrow keys. */
  replace(link: string): void {
    history.replaceState(null, '', link);
    this.#hash = link;
  }
}

export const route = new Route();
