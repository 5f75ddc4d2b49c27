import { api, asProblem, type Problem, send, whenSignedOut } from '../api/http';
import { finishSso, takeResponse } from '../api/signin';
import type { NodeInfo, Who } from '../api/types';
import { allows, allowsAnywhere, tenantOf } from './rights';
import { route } from './route.svelte';

class Session {
  /** Undefined until the node has answered, null when nobody is signed in. */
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
  tenant = $derived(tenantOf(this.who?.rules ?? []));
  /** The node gives a session a scope only while it requires TOTP and the user has none. */
  mustEnrol = $derived(Boolean(this.who?.scope?.length));

  constructor() {
    whenSignedOut(() => {
      if (this.who) [this.ended, this.notice] = [true, 'Your session has ended. Sign in to continue where you were.'];
      this.who = null;
    });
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
        (view) => view && route.replace(view),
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

  async load(): Promise<void> {
    this.node = await api<NodeInfo>('GET', 'node');
    this.who = await api<Who>('GET', 'session');
    [this.ended, this.notice, this.refusal] = [false, '', undefined];
  }

  async signIn(name: string, password: string, code?: string): Promise<void> {
    await send('POST', 'console/session', { body: { name, password, code } });
    await this.load();
  }

  async signOut(): Promise<void> {
    await send('DELETE', 'console/session');
    this.who = null;
    route.replace(route.to('situation'));
    location.reload(); // nothing of this user stays in memory
  }

  can(path: string, right: string): boolean {
    return allows(this.who?.rules ?? [], path, right);
  }

  canAnywhere(right: string): boolean {
    return allowsAnywhere(this.who?.rules ?? [], right);
  }
}

export const session = new Session();
