<!-- Chooses the devices of a status page with tick boxes, and their public names and order. -->
<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { find } from '../../api/tree';
  import type { Child } from '../../api/types';
  import { title } from '../../format/paths';
  import { useSites } from '../../state/overview.svelte';
  import Failure from '../../ui/Failure.svelte';
  import Icon from '../../ui/Icon.svelte';
  import SearchField from '../../ui/SearchField.svelte';
  import { suggestedName } from './names';
  import type { Row } from './pages';

  /** `tenant` is the path of the tenant whose page it is. */
  let { rows = $bindable(), tenant }: { rows: Row[]; tenant?: string } = $props();

  const LISTED = 200;

  const sites = useSites();
  let text = $state('');
  const found = new Resource((signal) => find({ devices: true, mqtt: false, text, limit: LISTED }, signal));
  const offered = $derived(found.value?.children.filter(({ path }) => !tenant || path.includes(`${tenant}/`)) ?? []);

  const isChosen = ({ path }: Child) => rows.some((row) => row.device === path);
  function toggle(device: Child) {
    const taken = rows.map((row) => row.name);
    if (isChosen(device)) rows = rows.filter((row) => row.device !== device.path);
    else rows.push({ name: suggestedName(device, taken), device: device.path });
  }

  function nameOf(path: string): string {
    const site = sites.of(path);
    const name = title(found.value?.children.find((c) => c.path === path) ?? { path });
    return site?.via?.length && !tenant ? `${name} at ${sites.title(site)}` : name;
  }
</script>

<div class="field" role="group" aria-labelledby="status-devices">
  <span id="status-devices">Devices</span>
  <SearchField label="Find devices" placeholder="Find devices" grow={false} bind:value={text} />
  <div class="devices">
    {#each offered as device (device.path)}
      <label class="row">
        <input
          type="checkbox"
          aria-label={nameOf(device.path)}
          checked={isChosen(device)}
          onchange={() => toggle(device)}
        />
        <bdi class="clip">{nameOf(device.path)}</bdi>
        <span class="muted clip grow">{device.device?.address ?? device.kind}</span>
      </label>
    {:else}
      {#if found.value}<p class="hint">{text ? 'No device matches.' : 'There are no devices yet.'}</p>{/if}
    {/each}
  </div>
  {#if found.value?.next}<p class="hint">The first {LISTED} are listed. Search for the others.</p>{/if}
  <Failure problem={found.problem} />
</div>

{#if rows.length}
  <div class="field" role="group" aria-labelledby="status-names">
    <span id="status-names">Public names</span>
    {#each rows as row, i (row)}
      {const device = $derived(nameOf(row.device))}
      <div class="row">
        <input
          class="input grow"
          dir="auto"
          required
          placeholder="e.g. Online shop"
          aria-label="Public name of {device}"
          bind:value={row.name}
        />
        <bdi class="muted clip grow" title={row.device}>{device}</bdi>
        <button
          type="button"
          class="button quiet icon"
          aria-label="Move {device} up"
          disabled={i === 0}
          onclick={() => rows.splice(i - 1, 0, ...rows.splice(i, 1))}
        >
          <Icon name="up" />
        </button>
        <button type="button" class="button quiet icon" aria-label="Remove {device}" onclick={() => rows.splice(i, 1)}>
          <Icon name="remove" />
        </button>
      </div>
    {/each}
    <p class="hint">Visitors see only these names. Devices with the same name are one service, which needs them all.</p>
  </div>
{/if}

<style>
  .devices {
    max-height: 180px;
    min-height: 38px;
    overflow: auto;
    padding: 4px 10px;
    border: 1px solid var(--line);
    border-radius: var(--radius);
  }
  .devices > * {
    height: 28px;
    align-content: center;
  }
</style>
