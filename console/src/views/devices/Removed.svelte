<!-- The devices and their folders that were removed and not restored, beside the list. -->
<script lang="ts">
  import Changes from '../../changes/Changes.svelte';
  import Panel from '../../ui/Panel.svelte';

  let { site }: { site: string } = $props();
</script>

<Panel label="Recently removed">
  <header class="bar"><h2>Recently removed</h2></header>
  <div class="scroll pad">
    <Changes
      query={{ path: site, removed: true }}
      only={({ path }) => path.includes('/devices/')}
      empty="There is no removed device to restore."
    />
  </div>
</Panel>

<style>
  header {
    min-height: 58px;
  }
  h2 {
    font-size: 16px;
  }
</style>
