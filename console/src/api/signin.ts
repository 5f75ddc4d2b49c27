// Single sign-on and TOTP, which the node offers as RPCs in JSON.
import { Problem, send } from './http';

export interface Provider {
  name: string;
  label: string;
  /** Not known for a tenant's provider. */
  redirectUrl?: string;
}

export interface TotpState {
  enabled?: boolean;
  recoveryCodesLeft?: number;
  provider?: string;
}

export interface TotpKey {
  secret: string;
  qrRows: string[];
}

async function rpc<T>(method: string, body: object = {}, signal?: AbortSignal): Promise<T> {
  return (await send('POST', `banyan.api.v1.${method}`, { body, signal })).json();
}

export const totp = {
  state: (signal: AbortSignal) => rpc<TotpState>('TotpService/GetTotp', {}, signal),
  begin: (password: string) => rpc<TotpKey>('TotpService/BeginTotp', { password }),
  confirm: (code: string) => rpc<{ recoveryCodes: string[] }>('TotpService/ConfirmTotp', { code }),
  remove: (password: string, code: string) => rpc('TotpService/RemoveTotp', { password, code }),
};

/** The node lists no tenants. A browser learns of one from its sign-in address, which ends in ?tenant=NAME. */
const TENANT = 'banyan.tenant';

function tenantProviders(): Provider[] {
  const tenant = new URLSearchParams(location.search).get('tenant') ?? localStorage.getItem(TENANT) ?? '';
  return /^[a-z0-9][a-z0-9-]{0,39}$/.test(tenant) ? [{ name: `tenant:${tenant}`, label: tenant }] : [];
}

export const providers = async (signal: AbortSignal) => [
  ...tenantProviders(),
  ...((await rpc<{ providers?: Provider[] }>('SsoService/ListSsoProviders', {}, signal)).providers ?? []),
];

/** Only this tab holds the flow, so a response that somebody else sends as a link signs nobody in. */
const PENDING = 'banyan.sso';

/**
 * Leaves for the provider, which sends the browser back with its response in the query. With `aside`
 * that happens in a new tab, so that this one keeps its form.
 */
export async function beginSso({ name, redirectUrl }: Provider, aside = false): Promise<void> {
  if (redirectUrl && new URL(redirectUrl).origin !== location.origin) {
    throw new Problem({ detail: 'Single sign-on is set up for another address', remedy: `open ${redirectUrl}` });
  }
  const tab = aside ? open() : window;
  if (!tab) throw new Problem({ detail: 'The browser blocked the sign-in tab', remedy: 'allow pop-ups for this page' });
  try {
    const { url, flow } = await rpc<{ url: string; flow: string }>('SsoService/BeginSso', { provider: name });
    tab.sessionStorage.setItem(PENDING, JSON.stringify({ flow, view: location.hash, aside }));
    tab.location.assign(url);
  } catch (error) {
    if (aside) tab.close();
    throw error;
  }
}

/** Takes a provider's response out of the address bar and the history. */
export function takeResponse(): { query: string; forTerminal: boolean } | undefined {
  const query = location.search.slice(1);
  const { state, tenant } = Object.fromEntries(new URLSearchParams(query));
  if (!state) return undefined;
  history.replaceState(null, '', location.pathname + (tenant ? `?${new URLSearchParams({ tenant })}` : ''));
  return { query, forTerminal: state.startsWith('cli.') };
}

interface Pending {
  flow: string;
  /** The view that was open before. */
  view: string;
  aside?: boolean;
}

/** Opens the session. */
export async function finishSso(response: string): Promise<Pending> {
  const pending: Pending | null = JSON.parse(sessionStorage.getItem(PENDING) ?? 'null');
  sessionStorage.removeItem(PENDING);
  if (!pending) throw new Problem({ detail: 'This sign-in was not started in this tab', remedy: 'sign in again' });
  await send('POST', 'console/session', { body: { flow: pending.flow, response } });
  const tenant = new URLSearchParams(response).get('tenant');
  if (tenant) localStorage.setItem(TENANT, tenant); // for links in messages, which do not name it
  return pending;
}
