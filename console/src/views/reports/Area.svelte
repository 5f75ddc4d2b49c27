<!-- What a report covers: everything, a site or a folder. The setting paths can say more. -->
<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { find } from '../../api/tree';
  import { join, lineage, parent } from '../../format/paths';
  import { labelOf } from '../../state/labels.svelte';
  import { useSites } from '../../state/overview.svelte';

  let { paths, onchange }: { paths: string; onchange: (paths: string) => void } = $props();

  const sites = useSites();
  const devices = new Resource((signal) => find({ kind: 'device', limit: 1000 }, signal));
  const folders = $derived(
    [...new Set(devices.value?.children.flatMap(({ path }) => lineage(parent(path))))].filter((path) =>
      path.includes('/devices/'),
    ),
  );
  const areas = $derived([
    { paths: '/**', label: 'Everything' },
    ...sites.remote.map((site) => ({ paths: join(site.path, '**'), label: sites.title(site) })),
    ...folders.map((folder) => ({
      paths: join(folder, '**'),
      label: sites.remote.length ? `${sites.title(sites.of(folder))} · ${labelOf(folder)}` : labelOf(folder),
    })),
  ]);
</script>

<label class="field">
  <span>Covers</span>
  <select class="input" value={paths} onchange={(event) => onchange(event.currentTarget.value)}>
    {#each areas as area, i (i)}<option value={area.paths}>{area.label}</option>{/each}
    {#if !areas.some((area) => area.paths === paths)}<option value={paths}>The paths given below</option>{/if}
  </select>
</label>
