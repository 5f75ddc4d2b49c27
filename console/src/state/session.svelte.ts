import { api, asProblem, holdRequests, type Problem, send, whenSignedOut } from '../api/http';
import { finishSso, takeResponse } from '../api/signin';
import type { NodeInfo, Who } from '../api/types';
import { showPathsFor } from '../format/home';
import { allows, allowsAnywhere, allowsRelated, relatesAnywhere, tenantOf } from './rights';
import { route } from './route.svelte';
import { hasForm } from './unsaved';

/** Tells the browser's other tabs that their cookie has changed. */
const tabs = new BroadcastChannel('banyan.session');

class Session {
  /**
   * Undefined until the node has answered, null when nobody is signed in. It stays set after the
   * session has ended if a form is open, which is then hidden until the same user is back.
   */
  who = $state.raw<Who | null>();
  node = $state.raw<NodeInfo>();
  /** Why the sign-in page is shown, where that is not obvious. */
  notice = $state('');
  /** The node has ended the session, and nobody has signed in since. */
  ended = $state(false);
  /** Why a sign-in through an identity provider failed. */
  refusal = $state.raw<Problem>();
  /** A provider's response to `banyan login --sso`, for the user to copy. */
  forTerminal = $state('');
  nodeName = $derived(this.node?.name ?? '');
  /** As text, so that what depends on the rules starts over only when they differ. */
  #rulesText = $derived(JSON.stringify(this.who?.rules ?? []));
  #rules: string[] = $derived(JSON.parse(this.#rulesText));
  tenant = $derived(tenantOf(this.#rules));
  /** The node gives a session a scope only while it requires TOTP and the user has none. */
  mustEnrol = $derived(Boolean(this.who?.scope?.length) && !this.who?.token);
  /** Whose data this page has held. */
  #owner: string | undefined;

  constructor() {
    showPathsFor(() => this.tenant?.path);
    whenSignedOut(() => {
      if (this.ended) return;
      const keep = this.who && !this.who.token && !this.mustEnrol && hasForm();
      if (this.who) [this.ended, this.notice] = [true, 'Your session has ended. Sign in to continue where you were.'];
      if (keep) holdRequests(true);
      else this.who = null;
    });
    tabs.onmessage = () => void (this.who && this.load().catch(() => {}));
  }

  /** Resumes the cookie's session, or signs in with a link's one-time ticket or a provider's response. */
  async start(): Promise<void> {
    const response = takeResponse();
    if (response?.forTerminal) {
      this.forTerminal = response.query;
      return;
    }
    if (response) {
      await finishSso(response.query).then(
        ({ view, aside }) => {
          tabs.postMessage('signed in');
          if (view) route.replace(view);
          if (aside) close(); // a browser may refuse, and then shows the console here too
        },
        (error) => (this.refusal = asProblem(error)),
      );
    }
    const ticket = /^#ticket=(.+)$/.exec(location.hash)?.[1];
    if (ticket) {
      route.replace(route.to('situation'));
      await send('POST', 'console/session', { body: { ticket } }).catch((e) => (this.notice = asProblem(e).message));
    }
    await this.load().catch(() => (this.who = null));
  }

  async load(signal?: AbortSignal): Promise<void> {
    this.node = await api('GET', '/node', { signal });
    const who = await api('GET', '/session', { signal });
    const owner = `${who.name} ${who.token ?? ''}`;
    if ((this.#owner ??= owner) !== owner) {
      this.who = undefined;
      return location.reload(); // nothing of the previous user stays in memory
    }
    holdRequests(false);
    this.who = who;
    [this.ended, this.notice, this.refusal] = [false, '', undefined];
  }

  async signIn(name: string, password: string, code?: string): Promise<void> {
    await send('POST', 'console/session', { body: { name, password, code } });
    tabs.postMessage('signed in');
    await this.load();
  }

  async signOut(): Promise<void> {
    await send('DELETE', 'console/session');
    this.who = null;
    route.replace(route.to('situation'));
    location.reload(); // nothing of this user stays in memory
  }

  can(path: string, right: string): boolean {
    return allows(this.#rules, path, right);
  }

  canRelated(path: string, right: string): boolean {
    return allowsRelated(this.#rules, path, right);
  }

  canRelatedAnywhere(right: string): boolean {
    return relatesAnywhere(this.#rules, right);
  }

  canAnywhere(right: string): boolean {
    return allowsAnywhere(this.#rules, right);
  }
}

export const session = new Session();
