<!-- The button that tries an assignment on the history of its sites, also before it is saved. -->
<script lang="ts">
  import { loadDialog } from '../state/overlays.svelte';
  import type { Draft } from './draft';

  /** Without a path the assignment is new. Drafts replace its stored settings. */
  let { path, drafts = {} }: { path?: string; drafts?: Record<string, Draft> } = $props();

  function open() {
    const unsaved = Object.entries(drafts).filter(([name]) => ['file', 'sites', 'site_tags'].includes(name));
    loadDialog(import('./TryOnPastDialog.svelte'), {
      address: path ? `${path}:try` : '/system:try_assignment',
      texts: Object.fromEntries(unsaved.map(([name, draft]) => [name, String(draft)])),
    });
  }
</script>

<button type="button" class="button" onclick={open}>Try on the past</button>
