<!-- A value, rounded for reading. Its exact form shows on hover. -->
<script lang="ts">
  import { isTable } from '../api/tree';
  import { fromHome } from '../format/home';
  import { display, isNumeric } from '../format/values';
  import { route } from '../state/route.svelte';
  import Status from './Status.svelte';
  import Time from './Time.svelte';

  let { value, type, unit, name = '' }: { value: unknown; type: string; unit?: string; name?: string } = $props();

  const STATES = ['state', 'line', 'severity', 'fate', 'outcome', 'backup_state', 'discovery_state'];
  const text = $derived(typeof value === 'string' ? value : '');
</script>

{#if type === 'time'}
  <Time at={text} />
{:else if type === 'ref' && text.startsWith('/')}
  <a class="link" href={route.panel({ context: text.split(':')[0] })}>{fromHome(text)}</a>
{:else if text && type === 'string' && STATES.includes(name)}
  <Status word={text} />
{:else}
  <span
    class={{ number: isNumeric(type) }}
    title={value === null || isTable(value) ? undefined : `${value} ${unit ?? ''}`.trim()}
  >
    {fromHome(display(value, type, unit))}
  </span>
{/if}
