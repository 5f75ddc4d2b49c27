<!-- Downloads a tenant's data. -->
<script lang="ts">
  import { send } from '../../../api/http';
  import { download } from '../../../format/download';
  import { base } from '../../../format/paths';
  import Dialog from '../../../ui/Dialog.svelte';

  let { path, name, close }: { path: string; name: string; close: () => void } = $props();

  async function save() {
    const answer = await send('GET', 'v1/tenant-export', { query: { tenant: base(path) } });
    download(`${base(path)}.zip`, await answer.blob());
    close();
  }
</script>

<Dialog help="form/export-tenant" title="Export the data of {name}" {close} submit="Download" onsubmit={save}>
  <p class="soft">
    The ZIP archive has its settings, users, history, events, alerts, incidents and usage, including those of its
    probes. It has no secrets, and its README.txt says what is missing. This can take several minutes.
  </p>
</Dialog>
