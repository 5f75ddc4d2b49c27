<!-- One page of checks. Where it is narrow, as in the side panel, thresholds move below the name. -->
<script lang="ts">
  import { stateKey } from '../../format/order';
  import { toneOf } from '../../format/tones';
  import { capital, caption } from '../../format/words';
  import { within } from '../../format/paths';
  import { labelOf } from '../../state/labels.svelte';
  import { openDialog } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import Icon from '../../ui/Icon.svelte';
  import type { Sort } from '../../ui/sort.svelte';
  import SortedTable from '../../ui/SortedTable.svelte';
  import Status from '../../ui/Status.svelte';
  import { accept, mayAccept, mayOverride } from './accept';
  import {
    amount,
    amountKey,
    DEVICE_DOWN,
    isAcceptable,
    isProblem,
    nameOf,
    sourceOf,
    threshold,
    type Check,
  } from './checks';
  import DownDelayDialog from './DownDelayDialog.svelte';
  import OverrideDialog from './OverrideDialog.svelte';

  interface Props {
    checks: Check[];
    path: string;
    sort: Sort;
    first: number;
    limit: number;
    partial: boolean;
  }
  let { checks, path, sort, first, limit, partial }: Props = $props();

  const sites = useSites();
  let region = $state<HTMLElement>();
  $effect(() => {
    void first;
    region?.scrollTo(0, 0);
  });

  const toneOfCheck = (check: Check) => (check.state === 'unused' ? 'off' : toneOf(check.state));

  /** Names a check's site, device and part, except for those that the page's own path already implies. */
  const where = (check: Check) =>
    [
      check.node.root !== path && within(check.node.root, path) && sites.title(sites.of(check.path)),
      !within(path, check.device) && labelOf(check.device),
      check.path !== check.device && check.label,
    ]
      .filter(Boolean)
      .join(' · ') || check.label;

  /** A check of one name can look at several values of a part. */
  const namesakes = $derived(Map.groupBy(checks, (check) => `${check.path} ${check.check}`));
  const valueOf = (check: Check) =>
    Number(namesakes.get(`${check.path} ${check.check}`)?.length) > 1 ? caption(check.variable) : '';

  function override(check: Check) {
    const { node, path, label } = check;
    if (check.check === DEVICE_DOWN) openDialog(DownDelayDialog, { node, path, name: label });
    else openDialog(OverrideDialog, { check });
  }

  const summary = (check: Check) =>
    [
      check.warning && `warning ${threshold(check, 'warning')}`,
      check.check === DEVICE_DOWN && `after ${amount(check.delay, '')}`,
      check.critical && `critical ${threshold(check, 'critical')}`,
    ]
      .filter(Boolean)
      .join(', ');
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex (a scrolling region must be reachable by keyboard) -->
<div class="scroll" role="region" aria-label="Checks" tabindex="0" bind:this={region}>
  <SortedTable
    rows={checks}
    key={(r) => r.key}
    {sort}
    {first}
    {limit}
    {partial}
    columns={[
      { title: 'State', by: (r) => stateKey(r.state, toneOfCheck(r)) },
      { title: 'Check', by: (r) => `${nameOf(r)} ${where(r)}` },
      { title: 'Value', by: (r) => amountKey(r.value), class: 'right roomy' },
      { title: 'Warning', by: (r) => amountKey(r.warning), class: 'right roomy' },
      { title: 'Critical', by: (r) => amountKey(r.critical), class: 'right roomy' },
      { title: 'Source', by: sourceOf, class: 'roomy' },
      { title: 'Actions' },
    ]}
  >
    {#snippet children(check)}
      {const name = $derived(`${nameOf(check)}, ${where(check)}`)}
      {const tone = $derived(toneOfCheck(check))}
      <tr class={{ stale: check.state === 'unknown' }}>
        <td>
          {#if check.alert}
            <a class="alert" href={route.panel({ alert: check.alert, tab: 'checks' })} title="Open its alert">
              <Status word={check.state} {tone} />
            </a>
          {:else}<Status word={check.state} {tone} />{/if}
        </td>
        <td class="fill">
          <div class="row wrapping title">
            <span class="name" title={check.description}>{nameOf(check)}</span>
            <a class="soft" href={route.panel({ context: check.path, tab: 'checks' })} title={check.path}>
              {where(check)}
            </a>
            {#if valueOf(check)}<span class="muted">{valueOf(check)}</span>{/if}
            {#if check.severity}<span class="badge" title="The severity of its alerts">
                Alerts: {check.severity}
              </span>{/if}
          </div>
          {#if check.value || summary(check) || check.overrides}
            <p class="hint narrow">
              {#if check.value}<strong class="soft">{amount(check.value, check.unit)}</strong>{/if}
              {#if summary(check) || check.overrides}
                {check.value ? '·' : ''} {[summary(check), sourceOf(check)].filter(Boolean).join(' · ')}
              {/if}
            </p>
          {/if}
          {#if check.detail && isProblem(check)}<p class="hint">{capital(check.detail)}</p>{/if}
        </td>
        <td class="right number roomy value" title={check.value}>{amount(check.value, check.unit)}</td>
        <td class="right number roomy soft">{threshold(check, 'warning') || '–'}</td>
        <td class="right number roomy soft">{threshold(check, 'critical') || '–'}</td>
        <td class={['roomy', { muted: !check.overrides }]} title={check.overrides}>{sourceOf(check)}</td>
        <td class="right actions">
          {#if isAcceptable(check) && mayAccept(check.node, check.path)}
            <button
              class="button compact"
              aria-label="Accept {name}"
              onclick={() => accept(check.node, check.path, check.label)}
            >
              Accept
            </button>
          {/if}
          {#if check.check && mayOverride(check.node, check.path)}
            <button
              class="button compact quiet"
              aria-label="Override {name}"
              title="Override thresholds, or switch it off"
              onclick={() => override(check)}
            >
              <Icon name="edit" size={13} />
            </button>
          {/if}
        </td>
      </tr>
    {/snippet}
  </SortedTable>
</div>

<style>
  .scroll {
    position: relative;
    container-type: inline-size;
  }
  .scroll :global(:is(th, td)) {
    padding-inline: 8px;
  }
  .scroll :global(tr > :first-child) {
    padding-left: 16px;
  }
  .scroll .fill {
    min-width: 120px;
    padding-block: 4px;
    white-space: normal;
    overflow-wrap: anywhere;
  }
  .title {
    gap: 0 8px;
  }
  .name {
    font-weight: 500;
  }
  .scroll .value {
    max-width: 140px;
    font-weight: 500;
  }
  .alert {
    display: inline-block;
    padding-block: 2px;
  }
  a:hover,
  a:hover :global(span) {
    text-decoration: underline;
  }
  .scroll td.actions {
    padding: 0 8px 0 0;
  }
  .actions > * {
    vertical-align: middle;
  }
  .narrow {
    display: none;
  }
  @container (max-width: 720px) {
    .scroll :global(.roomy) {
      display: none;
    }
    .narrow {
      display: block;
    }
  }
</style>
