// Opens the form for a new device with the settings of an existing one.
import type { Context } from '../../api/types';
import { parent, title } from '../../format/paths';
import { caption } from '../../format/words';
import CreateDialog from '../../forms/CreateDialog.svelte';
import { toDraft } from '../../forms/draft';
import { openDialog } from '../../state/overlays.svelte';

/** `site` is the path of the device's node. The copy goes into the same folder. */
export function copyDevice(device: Context, site: string): void {
  const plain = device.settings.filter((s) => !s.secret && s.name !== 'key_sha256');
  const secrets = device.settings.filter((s) => s.secret).map((s) => caption(s.name));
  openDialog(CreateDialog, {
    noun: 'device',
    site,
    folder: parent(device.path).slice(site === '/' ? 0 : site.length),
    accepts: (kind) => kind.name === device.kind,
    preset: Object.fromEntries(plain.map((s) => [s.name, toDraft(s, s.value)])),
    start: {
      label: `${title(device)} copy`,
      note: `Tags and changed checks are not copied.${secrets.length ? ` Nor are secrets: ${secrets.join(', ')}.` : ''}`,
    },
  });
}
