<!-- What an alert's definition and the manual say about it, as rows of a list of facts. -->
<script lang="ts">
  import { helpOn } from '../../api/help';
  import type { Alert } from '../../api/types';
  import { base } from '../../format/paths';

  let { alert }: { alert: Alert } = $props();
</script>

{#if alert.limit}<dt>Limit</dt>
  <dd><code>{alert.limit}</code></dd>{/if}
{#if alert.description}<dt>Description</dt>
  <dd class="wrap">{alert.description}</dd>{/if}
{#if alert.runbook}<dt>Runbook</dt>
  <dd>
    {#if /^https?:\/\/\S+$/.test(alert.runbook)}
      <a class="link" href={alert.runbook} target="_blank" rel="noopener noreferrer">{alert.runbook}</a>
    {:else}{alert.runbook}{/if}
  </dd>{/if}
<dt>Help</dt>
<dd>
  <a class="link" href={helpOn(`alert/${base(alert.definition)}`)} target="_blank">Read about it in the manual</a>
</dd>
