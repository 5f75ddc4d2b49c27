<script lang="ts">
  import { Problem } from '../../api/http';
  import { Readings } from '../../api/readings.svelte';
  import { Resource } from '../../api/resource.svelte';
  import { call, children, remove } from '../../api/tree';
  import type { Child } from '../../api/types';
  import { title } from '../../format/paths';
  import { openDialog } from '../../state/overlays.svelte';
  import Confirm from '../../ui/Confirm.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import Menu, { type MenuItem } from '../../ui/Menu.svelte';
  import SortedTable from '../../ui/SortedTable.svelte';
  import Status from '../../ui/Status.svelte';
  import DisplayDialog from './DisplayDialog.svelte';
  import DisplayLinkDialog from './DisplayLinkDialog.svelte';

  const displays = new Resource(async (signal) => {
    const all: Child[] = [];
    for (let after: string | undefined = ''; after !== undefined;) {
      const page: { children: Child[]; next?: string } = await children('/displays', { after }, signal).catch(
        (error) => (error instanceof Problem && error.kind === 'not-found' ? { children: [] } : Promise.reject(error)),
      );
      all.push(...page.children.filter((child) => child.kind === 'display'));
      after = page.next || undefined;
    }
    return all;
  }, 5000);
  const readings = new Readings(() => displays.value?.map((d) => d.path) ?? []);
  const text = (display: Child, name: string) => String(readings.get(display.path, name)?.value ?? '');

  function stateOf({ path }: Child): { word: string; text: string } {
    const credential = readings.get(path, 'credential');
    if (credential?.quality !== 'good') return { word: 'unknown', text: 'Unknown' };
    if (credential.value === 'none') return { word: 'disabled', text: 'No link' };
    if (credential.value === 'suspended') return { word: 'warning', text: 'Issuer disabled' };
    if (readings.get(path, 'problem')?.value) return { word: 'warning', text: 'A path matches nothing' };
    return readings.get(path, 'connected')?.value
      ? { word: 'ok', text: 'Connected' }
      : { word: 'warning', text: 'Not connected' };
  }

  function actions(display: Child): MenuItem[] {
    const [{ path }, name] = [display, title(display)];
    const confirm = (submit: string, text: string, run: () => Promise<unknown>) => () =>
      openDialog(Confirm, { title: `${submit} ${name}?`, text, submit, run });
    return [
      { label: 'Edit…', icon: 'edit', run: () => openDialog(DisplayDialog, { path }) },
      { label: 'New link…', icon: 'link', run: () => openDialog(DisplayLinkDialog, { path, name }) },
      {
        label: 'Revoke…',
        icon: 'lock',
        run: confirm('Revoke', 'Its screen goes blank at once. Its playlist is kept.', () => call(`${path}:revoke`)),
      },
      {
        label: 'Remove…',
        icon: 'remove',
        run: confirm('Remove', 'Its screen goes blank at once.', () => remove(path)),
      },
    ];
  }

  const FIELDS = { Playlist: 'playlist', 'May see': 'paths', Issuer: 'issuer', 'Last address': 'used_from' };
  const columns = [
    { title: 'Name', by: (d: Child) => title(d) },
    { title: 'State', by: (d: Child) => stateOf(d).text },
    ...Object.entries(FIELDS).map(([title, name]) => ({ title, by: (d: Child) => text(d, name) })),
    { title: 'Actions', class: 'right' },
  ];
</script>

<Loaded from={displays}>
  {#snippet children(rows)}
    {#if rows.length === 0}
      <Empty
        icon="wall"
        title="No displays"
        text="Add one, and open its link on the screen. It never asks to sign in."
      />
    {:else}
      <div class="scroll">
        <SortedTable {rows} key={(d) => d.path} {columns}>
          {#snippet children(display)}
            <tr>
              <th scope="row"><bdi>{title(display)}</bdi></th>
              <td><Status {...stateOf(display)} /></td>
              {#each Object.values(FIELDS) as name (name)}
                <td class={{ fill: name === 'playlist' }} title={text(display, name)}>{text(display, name) || '–'}</td>
              {/each}
              <td class="right">
                <Menu label="Actions for {title(display)}" trigger="button quiet icon" items={actions(display)}>
                  <Icon name="more" />
                </Menu>
              </td>
            </tr>
          {/snippet}
        </SortedTable>
      </div>
    {/if}
  {/snippet}
</Loaded>
