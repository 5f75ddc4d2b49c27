<script lang="ts">
  import type { Problem } from '../api/http';
  import { capital } from '../format/words';
  import Icon from './Icon.svelte';

  let { problem }: { problem: Problem | undefined } = $props();
</script>

{#if problem}
  <div class="notice" data-tone="critical" role="alert">
    <Icon name="warning" />
    <div>
      <p class="wrap">{capital(problem.message)}</p>
      {#if problem.remedy}<p class="soft">{capital(problem.remedy)}</p>{/if}
    </div>
  </div>
{/if}
