// A browser that has opened a display's link. It signs in, recovers and updates without a user.
import { asProblem, send } from '../api/http';
import { MINUTE, SECOND } from '../format/time';
import { route, type Params } from './route.svelte';
import { session } from './session.svelte';

/** The page keeps the credential to renew its cookie, and to take it along to another member. */
const SECRET = 'banyan.display';
const POLL = 2 * SECOND;
const RETRY = 5 * SECOND;
const ANSWER_WITHIN = 15 * SECOND;
/** A display that hears nothing for this long cannot know that it may still show its last picture. */
const BLANK_AFTER = 10 * MINUTE;

export interface Entry {
  view: string;
  params: Params;
  seconds: number;
}

/** Moves a link's credential from the address bar into storage. */
function takeLink(): boolean {
  const secret = /^#display=([\w-]+)$/.exec(location.hash)?.[1];
  if (!secret) return false;
  route.replace(route.to('situation', { wall: '1' }));
  localStorage.setItem(SECRET, secret);
  return true;
}

async function fetched(url: string, cache: RequestCache): Promise<string> {
  const response = await fetch(url, { cache, signal: AbortSignal.timeout(ANSWER_WITHIN) });
  if (!response.ok) throw new Error(`HTTP status ${response.status}`);
  return response.text();
}

class Display {
  readonly active = takeLink() || localStorage.getItem(SECRET) !== null;
  /** The node has refused the credential. The page keeps trying, since that may be temporary. */
  refused = $state(false);
  /** The node has not answered for so long that the last picture is hidden. */
  blank = $state(false);
  /** What the display may see, as the node words it. */
  paths = $state('');
  /** Set if one of those paths matches nothing. */
  problem = $state('');
  #playlist = $state('[]');
  playlist: Entry[] = $derived(JSON.parse(this.#playlist));
  /** A view has crashed, or its code could not be fetched. Only a page load repairs either. */
  broken = false;

  constructor() {
    addEventListener('hashchange', () => takeLink() && location.reload());
    addEventListener('vite:preloadError', () => (this.broken = true));
  }

  /** The fragment with which another member of the cluster continues this display. */
  get fragment(): string {
    return `#display=${localStorage.getItem(SECRET)}`;
  }

  async run(): Promise<void> {
    let answered = Date.now();
    // Reload only after two successful polls, so that the reload does not hit a node that is flapping.
    for (let good = 0; localStorage.getItem(SECRET) !== null;) {
      try {
        await this.#poll(AbortSignal.timeout(ANSWER_WITHIN));
        this.refused = false;
        answered = Date.now();
        if (++good >= 2) await this.#reloadIfOutdated();
      } catch (error) {
        good = 0;
        this.refused ||= asProblem(error).status === 401 && !session.who;
      }
      this.blank = Date.now() - answered >= BLANK_AFTER;
      await new Promise((resolve) => setTimeout(resolve, this.refused ? RETRY : POLL));
    }
    location.reload(); // another tab has left display mode
  }

  /** Makes this an ordinary browser again. */
  async leave(): Promise<void> {
    await send('DELETE', 'console/session');
    localStorage.removeItem(SECRET);
    route.replace(route.to('situation'));
    location.reload();
  }

  async #poll(signal: AbortSignal): Promise<void> {
    if (!session.who)
      await send('POST', 'console/session', { body: { display: localStorage.getItem(SECRET) }, signal });
    const { paths, playlist, problem = '' } = await (await send('GET', 'console/display', { signal })).json();
    if (!session.who || paths !== this.paths) await session.load(signal);
    [this.paths, this.problem, this.#playlist] = [paths, problem, JSON.stringify(playlist)];
  }

  /** Reloads only after the node has served the page and its files, never into an error page. */
  async #reloadIfOutdated(): Promise<void> {
    // An asset's name has a hash of its content, so other names mean another version.
    const assets = (await fetched('./', 'no-store')).match(/console\/assets\/[\w.-]+/g) ?? [];
    const upgraded = assets.some((asset) => !document.querySelector(`[src$="${asset}"], [href$="${asset}"]`));
    if (!assets.length || !(upgraded || this.broken)) return;
    const key = `banyan.reloaded.${upgraded ? assets.join() : 'broken'}`;
    if (Math.abs(Date.now() - Number(sessionStorage.getItem(key))) < MINUTE) return; // it did not help
    await Promise.all(assets.map((asset) => fetched(asset, 'default')));
    await fetched('./', 'no-store');
    sessionStorage.setItem(key, String(Date.now()));
    location.reload();
  }
}

export const display = new Display();
