<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { ask, call, isTable } from '../../api/tree';
  import { openDialog, toast } from '../../state/overlays.svelte';
  import { session } from '../../state/session.svelte';
  import Confirm from '../../ui/Confirm.svelte';
  import DataTable from '../../ui/DataTable.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import Collection from '../admin/Collection.svelte';
  import type { CollectionSpec } from '../admin/sections';
  import { PROVIDERS } from './providers';

  const spec: CollectionSpec = {
    folder: PROVIDERS,
    noun: 'provider',
    icon: 'lock',
    columns: ['enabled', 'problem', 'issuer', 'url', 'groups'],
    empty:
      'Add Active Directory, LDAP or an OpenID Connect provider to let people sign in with their company account. Their groups decide their roles.',
  };
  const methods = new Resource((signal) => ask('/system:sign_in_methods', {}, signal));
  const held = new Resource((signal) => ask('/system:held', {}, signal));
  const heldTable = $derived(held.value?.held);

  const release = (what: string) =>
    openDialog(Confirm, {
      title: `Release ${what}`,
      text: 'What you release works as it did at the time of the backup. First remove the users and tokens that were revoked since then.',
      submit: 'Release',
      run: () => call('/system:release_held', { texts: { what } }).then(() => toast(`Released ${what}`)),
    });

  const reset = (user: string) =>
    openDialog(Confirm, {
      title: `Reset TOTP of ${user}`,
      text: `The sessions of ${user} end, and the password alone signs in again. Make sure that the request really comes from them.`,
      submit: 'Reset TOTP',
      run: () => call('/system:reset_totp', { texts: { user } }).then(() => toast(`Reset TOTP of ${user}`)),
    });
</script>

{#snippet actions({ user = '', method = '' }: Record<string, string>)}
  {#if method.includes('TOTP') && user !== session.who?.name}
    <button class="button compact" onclick={() => reset(user)}>Reset TOTP</button>
  {/if}
{/snippet}

{#snippet releaseOne({ path = '' }: Record<string, string>)}
  <button class="button compact" onclick={() => release(path)}>Release</button>
{/snippet}

{#if isTable(heldTable) && heldTable.rows.length > 0}
  <h2 class="bar">
    Held since the restore
    <button class="button compact" onclick={() => release('all')}>Release all</button>
  </h2>
  <DataTable table={heldTable} label="Held users and tokens" actions={releaseOne} />
{/if}
<section class="providers" aria-label="Providers"><Collection {spec} folder={PROVIDERS} /></section>
<h2 class="bar">How users sign in</h2>
<Loaded from={methods}>
  {#snippet children({ users })}
    {#if isTable(users)}<DataTable table={users} label="Users" {actions} />{/if}
  {/snippet}
</Loaded>

<style>
  .providers {
    display: flex;
    flex: none;
    flex-direction: column;
    max-height: 45%;
    margin-bottom: 16px;
  }
  .providers > :global(.scroll) {
    flex: 0 1 auto;
  }
</style>
