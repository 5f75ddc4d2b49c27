import { api, asProblem, type Problem } from '../../api/http';
import { live } from '../../api/live.svelte';
import type { Loading } from '../../api/resource.svelte';
import type { LogEvent, SearchPage } from '../../api/types';
import type { Filter } from './query';

/** A live list keeps this many of the newest events. Older ones are found by searching. */
const LIVE_ROWS = 2000;
const PAINT = 250;

export type Search = Filter & { from?: string; until?: string };

/** Identifies an event at every tier. */
export const eventKey = (event: LogEvent) => `${event.node.slice(0, 12)}.${event.position}`;

export const searchPage = (search: Search, limit: number, after?: string, signal?: AbortSignal) =>
  api('GET', '/search', { query: { ...search, newest: true, limit, after }, signal });

/** The events that match a search, newest first: page by page, and as they arrive if it is live. */
export class Feed implements Loading<LogEvent[]> {
  value = $state.raw<LogEvent[]>();
  problem = $state.raw<Problem>();
  /** The latest page, which names the nodes that did not answer. */
  page = $state.raw<SearchPage>();
  /** Whether older events were dropped from a live list. */
  trimmed = $state(false);
  more = () => {};

  constructor(search: () => Search, isLive: () => boolean) {
    $effect(() => {
      const [query, ended] = [search(), new AbortController()];
      const events = new Map<string, LogEvent>();
      let [loading, loaded, cursor] = [false, false, undefined as string | undefined];
      let timer: ReturnType<typeof setTimeout> | undefined;
      let room = LIVE_ROWS;

      const paint = () => {
        clearTimeout(timer);
        timer = undefined;
        const sorted = [...events.values()].sort((a, b) => Date.parse(b.committed) - Date.parse(a.committed));
        for (const old of sorted.splice(room)) {
          events.delete(eventKey(old));
          [cursor, this.trimmed] = [undefined, true];
        }
        if (loaded) this.value = sorted;
      };
      const load = async () => {
        if (loading || (loaded && !cursor)) return;
        loading = true;
        try {
          const page = await searchPage(query, 200, cursor, ended.signal);
          if (ended.signal.aborted) return;
          for (const event of page.events) events.set(eventKey(event), event);
          room += page.events.length;
          [loaded, cursor, this.page, this.problem] = [true, page.cursor, page, undefined];
          paint();
        } catch (error) {
          if (!ended.signal.aborted) this.problem = asProblem(error);
        }
        loading = false;
        if (loaded && cursor && events.size < 50 && !this.problem && !ended.signal.aborted) void load();
      };

      const { from, until, saved, ...filter } = query;
      const unsubscribe =
        isLive() && !until && !saved
          ? live.subscribe(
              'tail',
              { ...filter, last: 20 },
              {
                opening: () => void (loaded ? (this.problem = undefined) : queueMicrotask(load)),
                event: (_, data) => {
                  const event = data as LogEvent;
                  if (from && Date.parse(event.committed) < Date.parse(from)) return;
                  events.set(eventKey(event), event);
                  timer ??= setTimeout(paint, PAINT);
                },
                problem: (problem) => (this.problem = problem),
              },
            )
          : undefined;

      this.value = this.problem = this.page = undefined;
      this.trimmed = false;
      this.more = () => void load();
      void load();
      return () => {
        ended.abort();
        unsubscribe?.();
        clearTimeout(timer);
      };
    });
  }
}
