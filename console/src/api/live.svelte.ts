// The tab's one live connection. The node runs any number of the API's event streams over it.
import { parseAnswer } from '../format/home';
import { clock } from '../state/clock.svelte';
import { Problem, send, withQuery, type Query } from './http';
import { refreshAll } from './resource.svelte';

/** The node sends a heartbeat every second; this much silence means that the connection is lost. */
const SILENCE = 4000;
const RETRY = 1500;
/** The URLs in one request have at most this many characters. The node takes 512 KiB. */
const BATCH = 300_000;

export interface Listener {
  /** The stream is about to start, or to start over. */
  opening?(): void;
  event(name: string, data: unknown): void;
  /** The stream has ended. It is opened again unless the request was invalid. */
  problem?(problem: Problem): void;
}

interface Subscription extends Listener {
  url: string;
  lastId?: string;
}

const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

class Live {
  /** When the node was last heard, while the connection is lost. */
  lostSince = $state<number>();

  #subscriptions = new Map<string, Subscription>();
  #opened = new Set<string>();
  #keys = 0;
  /** The node has ended the connection because of its credential. The next attempt will return the reason. */
  #ended = false;
  #id: string | undefined;
  #connection: AbortController | undefined;
  #syncing = Promise.resolve();

  /** Stays connected until the returned function is called. */
  start(): () => void {
    let running = true;
    void (async () => {
      let heard = clock.read();
      while (running) {
        await this.#listen(() => (heard = clock.read())).catch(() => {});
        this.#id = undefined;
        if (running) this.lostSince = heard;
        if (!this.#ended) await pause(RETRY);
        this.#ended = false;
      }
    })();
    return () => {
      running = false;
      this.lostSince = undefined;
      this.#connection?.abort();
    };
  }

  /** Subscribes to an event stream of the API, such as `watch` or `tail`. */
  subscribe(operation: string, query: Query, listener: Listener): () => void {
    const key = String(++this.#keys);
    this.#subscriptions.set(key, { ...listener, url: withQuery(`/api/v1/${operation}`, query) });
    this.#sync();
    return () => {
      this.#subscriptions.delete(key);
      this.#sync();
    };
  }

  async #listen(heard: () => void): Promise<void> {
    const connection = (this.#connection = new AbortController());
    let watchdog = setTimeout(() => connection.abort(), SILENCE);
    try {
      const response = await send('GET', 'console/live', { signal: connection.signal });
      const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
      let rest = '';
      for (let chunk = await reader?.read(); chunk && !chunk.done; chunk = await reader?.read()) {
        heard();
        clearTimeout(watchdog);
        watchdog = setTimeout(() => connection.abort(), SILENCE);
        const blocks = (rest + chunk.value).split('\n\n');
        rest = blocks.pop() ?? '';
        for (const block of blocks) this.#dispatch(block);
      }
    } finally {
      clearTimeout(watchdog);
      connection.abort();
    }
  }

  #dispatch(block: string): void {
    const fields: Record<string, string> = {};
    for (const line of block.split('\n')) {
      const colon = line.indexOf(': ');
      if (colon > 0) fields[line.slice(0, colon)] = line.slice(colon + 2);
    }
    const { stream, event, id } = fields;
    const data = fields.data ? parseAnswer(fields.data) : undefined;
    if (event === 'hello') return this.#connected(data.id, data.time);
    if (event === 'ended' && !stream) this.#ended = true;
    const subscription = this.#subscriptions.get(stream ?? '');
    if (!stream || !subscription) return;
    if (id) subscription.lastId = id;
    if (event === 'problem') {
      subscription.problem?.(new Problem(data));
      if (data.kind === 'invalid') this.#subscriptions.delete(stream);
    } else if (event === 'end') {
      setTimeout(() => this.#opened.delete(stream) && this.#sync(), RETRY);
    } else if (event) {
      subscription.event(event, data);
    }
  }

  #connected(id: string, time: string): void {
    clock.align(Date.parse(time));
    this.#id = id;
    this.#opened.clear();
    this.#sync();
    if (this.lostSince !== undefined) refreshAll();
    this.lostSince = undefined;
  }

  /** Tells the node the difference between wanted and open streams, one request at a time. */
  #sync(): void {
    this.#syncing = this.#syncing.then(async () => {
      const connection = this.#connection;
      const close = [...this.#opened].filter((key) => !this.#subscriptions.has(key));
      const open = [...this.#subscriptions]
        .filter(([key]) => !this.#opened.has(key))
        .map(([key, s]) => ({ key, url: s.url, last_event_id: s.lastId }));
      if (!this.#id || close.length + open.length === 0) return;
      let size = 0;
      const tooMany = open.findIndex(({ url }, i) => (size += url.length) > BATCH && i > 0);
      const later = tooMany < 0 ? [] : open.splice(tooMany).map(({ key }) => key);
      this.#opened = new Set([...this.#subscriptions.keys()].filter((key) => !later.includes(key)));
      if (later.length) this.#sync();
      for (const { key } of open) this.#subscriptions.get(key)?.opening?.();
      await send('POST', `console/live/${this.#id}`, { body: { open, close }, signal: connection?.signal }).catch(() =>
        connection?.abort(),
      );
    });
  }
}

export const live = new Live();
