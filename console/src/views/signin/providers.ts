import CreateDialog from '../../forms/CreateDialog.svelte';
import { openDialog } from '../../state/overlays.svelte';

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
