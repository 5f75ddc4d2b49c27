<!-- The progress of the latest roll-out. -->
<script lang="ts">
  import { Action, Resource } from '../../api/resource.svelte';
  import { ask, call } from '../../api/tree';
  import { join } from '../../format/paths';
  import type { Tone } from '../../format/tones';
  import { capital, plural } from '../../format/words';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import SortedTable from '../../ui/SortedTable.svelte';
  import Status from '../../ui/Status.svelte';
  import { allRows } from './pages';
  import UpgradeDialog from './UpgradeDialog.svelte';

  /** What needs attention comes first. */
  const STATES = new Map<string | undefined, { text: string; tone: Tone }>([
    ['missing', { text: 'Missing', tone: 'error' }],
    ['rolled-back', { text: 'Rolled back', tone: 'error' }],
    ['trial', { text: 'On trial', tone: 'notice' }],
    ['sending', { text: 'Sending', tone: 'notice' }],
    ['refused', { text: 'Refused', tone: 'warning' }],
    ['ready', { text: 'Ready', tone: 'off' }],
    ['pending', { text: 'Pending', tone: 'off' }],
    ['upgraded', { text: 'Upgraded', tone: 'normal' }],
  ]);
  const rank = (row: Record<string, string>) => [...STATES.keys()].indexOf(row.state);

  const rollout = new Resource(async (signal) => {
    const rows = await allRows('/system:upgrade_status', 'sites', signal);
    const { version, stopped } = await ask('/system:upgrade_status', { offset: String(rows.length) }, signal);
    return { rows: rows.sort((a, b) => rank(a) - rank(b)), version: String(version), stopped: String(stopped) };
  }, 3000);

  const mayUpgrade = $derived(session.can('/', 'administer'));
  const action = new Action();
  let dialog = $state<'start' | 'stop'>();
  const close = () => (dialog = undefined);
</script>

{#snippet start()}
  {#if mayUpgrade}
    <button class="button primary" onclick={() => (dialog = 'start')}><Icon name="upload" />Upgrade the sites…</button>
  {/if}
{/snippet}

<Loaded from={rollout}>
  {#snippet children({ rows, version, stopped })}
    {#if version}
      {const upgraded = $derived(rows.filter((row) => row.state === 'upgraded').length)}
      <div class="row wrapping pad">
        <strong>Version {version}</strong>
        <progress aria-label="Upgraded sites" value={upgraded} max={rows.length || 1}></progress>
        <span class="muted grow">{upgraded} of {plural(rows.length, 'site')}</span>
        {#if mayUpgrade}<button class="button" onclick={() => (dialog = 'stop')}>End the roll-out…</button>{/if}
        {@render start()}
      </div>
      {#if stopped}
        <div class="pad">
          <p class="notice" data-tone="warning"><Icon name="warning" />The roll-out has stopped: {stopped}.</p>
        </div>
      {/if}
      <div class="scroll">
        <SortedTable
          {rows}
          key={(row) => row.site}
          empty="No site matches, or none exports its /system."
          columns={[
            { title: 'Site', by: (row) => row.site },
            { title: 'State', by: rank },
            { title: 'Version', by: (row) => row.version },
            { title: 'Detail', by: (row) => row.detail },
          ]}
        >
          {#snippet children(row)}
            <tr>
              <th scope="row"><a href={route.panel({ context: join(row.site ?? '/', 'system') })}>{row.site}</a></th>
              <td><Status word={row.state ?? ''} {...STATES.get(row.state)} /></td>
              <td>{row.version || '–'}</td>
              <td class="detail">{capital(row.detail ?? '')}</td>
            </tr>
          {/snippet}
        </SortedTable>
      </div>
    {:else}
      <Empty
        icon="upload"
        title="No roll-out"
        text="Sites that trust a release's signer can be upgraded through their links."
      >
        {@render start()}
      </Empty>
    {/if}
  {/snippet}
</Loaded>

{#if dialog === 'start'}<UpgradeDialog {close} />
{:else if dialog === 'stop'}
  <Dialog
    help="form/fleet-upgrade"
    title="End the roll-out"
    submit="End it"
    onsubmit={() => call('/system:stop_upgrade').then(close)}
    {action}
    {close}
  >
    <p>No further site is upgraded, and the roll-out's alert ends. Trials that have begun go on.</p>
  </Dialog>
{/if}

<style>
  progress {
    accent-color: var(--accent);
  }
  .detail {
    width: 100%;
    white-space: normal;
  }
</style>
