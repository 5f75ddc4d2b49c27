import { find } from '../../api/tree';
import CreateDialog from '../../forms/CreateDialog.svelte';
import { base } from '../../format/paths';
import { openDialog } from '../../state/overlays.svelte';
import { route } from '../../state/route.svelte';

export const PROVIDERS = '/system/sso';

export function addProvider(): void {
  openDialog(CreateDialog, {
    noun: 'provider',
    site: '/',
    folder: PROVIDERS,
    preset: { redirect_url: location.origin + location.pathname },
    accepts: (kind) => kind.folder === PROVIDERS,
  });
}

/** Shows a tenant's own provider, or the form that adds it. */
export async function openSignOn(tenant: string): Promise<void> {
  const kind = 'tenant-sign-on';
  const [existing] = (await find({ path: tenant, kind })).children;
  if (existing) return route.go(route.panel({ context: existing.path }));
  openDialog(CreateDialog, {
    noun: 'single sign-on',
    site: tenant,
    folder: '/',
    start: { name: 'sign-on' },
    preset: { redirect_url: `${location.origin}${location.pathname}?tenant=${base(tenant)}` },
    accepts: ({ name }) => name === kind,
  });
}
