<!-- Says that an answer is incomplete, and why. -->
<script lang="ts">
  import type { EventGap, MissingNode } from '../../api/types';
  import { exact } from '../../format/time';
  import { plural } from '../../format/words';
  import { useSites } from '../../state/overview.svelte';
  import Icon from '../../ui/Icon.svelte';

  type Answer = { missing: MissingNode[]; more_missing?: number; damaged?: number; gaps?: EventGap[] };

  let { of: answer }: { of: Answer | undefined } = $props();

  const MAX_GAPS = 3;
  const CAUSES: Record<string, string> = {
    files: 'files lost',
    restore: 'restored from a backup',
    restart: 'restarted',
    'not-listening': 'could not listen',
  };

  const sites = useSites();
  const nodes = $derived(answer?.missing ?? []);
  const names = $derived(
    nodes.filter((node) => node.reason !== 'damaged').map((node) => `${sites.titleOf(node.name)} (${node.reason})`),
  );
  const gaps = $derived(answer?.gaps ?? []);
  const damaged = $derived(
    nodes
      .filter(
        (node) => node.reason === 'damaged' && !gaps.some((gap) => gap.node === node.name && gap.reason === 'restore'),
      )
      .map((node) => sites.titleOf(node.name)),
  );

  function describe(gap: EventGap): string {
    const when = gap.from ? `from ${exact(gap.from)} to ${exact(gap.until)}` : `before ${exact(gap.until)}`;
    if (gap.reason === 'late')
      return `The correlated events of ${gap.path} ${when} may be wrong (late events were not counted).`;
    if (gap.reason === 'clock')
      return `${sites.titleOf(gap.node)} may have misdated its events ${when} (clock jumped).`;
    const what = gap.receiver ? `${gap.path} may have missed messages` : `${sites.titleOf(gap.node)} lacks its events`;
    return `${what} ${when} (${CAUSES[gap.reason] ?? gap.reason}).`;
  }
</script>

{#if nodes.length || gaps.length || answer?.damaged}
  <p class="row small" data-tone="unknown" role="status">
    <Icon name="offline" size={13} />
    <span>
      {#if names.length}No answer from {names.join(', ')}{answer?.more_missing
          ? ` and ${answer.more_missing} more`
          : ''}: only events copied here earlier are included.{/if}
      {#if damaged.length}Event files are lost on {damaged.join(', ')}: events may be missing.{/if}
      {gaps.slice(0, MAX_GAPS).map(describe).join(' ')}
      {#if gaps.length > MAX_GAPS}{plural(gaps.length - MAX_GAPS, 'earlier gap')} not shown.{/if}
      {#if answer?.damaged}{plural(answer.damaged, 'damaged event')} left out.{/if}
    </span>
  </p>
{/if}

<style>
  p {
    flex: none;
    padding: 6px 16px;
    background: var(--tone-soft);
    color: var(--tone);
  }
</style>
