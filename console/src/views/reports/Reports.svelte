<script lang="ts">
  import { Action, Resource } from '../../api/resource.svelte';
  import { find, kinds } from '../../api/tree';
  import { title } from '../../format/paths';
  import CreateDialog from '../../forms/CreateDialog.svelte';
  import { openDialog, toast } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Failure from '../../ui/Failure.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import { setLogo, TYPES } from './report';
  import Runner from './Runner.svelte';
  import Stored from './Stored.svelte';

  const sites = useSites();
  const catalog = new Resource(async (signal) => {
    const [known, ...pages] = await Promise.all([
      kinds('', signal),
      ...TYPES.map(({ kind }) => find({ kind, limit: 200 }, signal)),
    ]);
    const saved = pages.flatMap((page) => page.children);
    return {
      known,
      saved: saved.toSorted((a, b) => title(a).localeCompare(title(b))),
      more: pages.some((page) => page.next),
    };
  });
  // The report of another node has that node's paths, and runs only there, unless that is a tenant's worker.
  const ON_WORKER = /^\/workers\/[^/]+\/tenants\/[^/]+\/(?!sites\/)/;
  const own = $derived(
    catalog.value?.saved.filter((c) => ON_WORKER.test(c.path) || !sites.of(c.path)?.via?.length) ?? [],
  );
  const tenantOf = (path: string) => (session.tenant ? undefined : /\/tenants\/([^/]+)\//.exec(path)?.[1]);
  const others = $derived(catalog.value?.saved.filter((c) => !own.includes(c)) ?? []);
  const other = $derived(others.find((c) => c.path === route.params.saved));
  const saved = $derived(own.find((c) => c.path === route.params.saved));
  const type = $derived(
    TYPES.find((t) => (route.params.saved ? t.kind === saved?.kind : t.id === (route.params.type ?? 'availability'))),
  );

  const add = (name: string) =>
    openDialog(CreateDialog, {
      noun: name.replace('-', ' '),
      site: '/',
      folder: '/reports',
      accepts: (kind) => kind.name === name,
      opens: () => route.to('reports', route.params),
    });

  const action = new Action();
  let picker = $state<HTMLInputElement>();
  async function chooseLogo() {
    const file = picker?.files?.[0];
    if (!picker || !file) return;
    picker.value = '';
    await setLogo('/reports', file);
    toast('Reports now have this logo');
  }
</script>

<div class="reports">
  <nav aria-label="Reports">
    <h3 class="wide-only">New</h3>
    {#each TYPES as one (one.id)}
      <a
        class="row"
        href={route.to('reports', { type: one.id })}
        aria-current={one === type && !saved ? 'page' : undefined}
      >
        <Icon name={one.icon} size={14} />{one.title}
      </a>
    {/each}
    {#if own.length}<h3 class="wide-only">Saved</h3>{/if}
    {#each own as one (one.path)}
      <a
        class="row"
        href={route.to('reports', { saved: one.path })}
        title={one.path}
        aria-current={one === saved ? 'page' : undefined}
      >
        <Icon name={one.kind === 'table' ? 'table' : 'reports'} size={14} />
        <span class="clip">{[tenantOf(one.path), title(one)].filter(Boolean).join(': ')}</span>
      </a>
    {/each}
    {#if others.length}<h3 class="wide-only">At other nodes</h3>{/if}
    {#each others as one (one.path)}
      <a
        class="row"
        href={route.to('reports', { saved: one.path })}
        title={one.path}
        aria-current={one === other ? 'page' : undefined}
      >
        <Icon name="download" size={14} /><span class="clip">{sites.of(one.path)?.name}: {title(one)}</span>
      </a>
    {/each}
    {#if session.can('/reports', 'configure')}
      <button class="button compact" disabled={action.busy} onclick={() => picker?.click()}>
        <Icon name="upload" size={14} />Set logo
      </button>
      <input bind:this={picker} type="file" accept="image/*" hidden onchange={() => action.run(chooseLogo)} />
    {/if}
    {#if catalog.value?.more}<p class="hint">The first 200 of each type are listed.</p>{/if}
    {#if type?.id === 'consumption' && session.can('/reports', 'configure')}
      <button type="button" class="button compact" onclick={() => add('meter-type')}>Declare a meter type</button>
      <button type="button" class="button compact" onclick={() => add('meter-change')}>Record a meter change</button>
    {/if}
  </nav>
  <div class="view">
    {#if action.problem}<div class="pad"><Failure problem={action.problem} /></div>{/if}
    <Loaded from={catalog}>
      {#snippet children({ known })}
        {const kind = $derived(known.find((k) => k.name === type?.kind))}
        {#if other}
          <header class="pad">
            <h1>{title(other)}</h1>
            <p class="muted">
              It is made at {sites.of(other.path)?.name}, which sends a stored run when you ask for it.
            </p>
          </header>
          <div class="scroll">
            {#key other.path}<Stored path={other.path} />{/key}
          </div>
        {:else if type && kind}
          {#key saved?.path ?? type.id}<Runner {type} {kind} {saved} />{/key}
        {:else}
          <Empty icon="search" title="Not found" text="It does not exist, or you do not have the right to see it." />
        {/if}
      {/snippet}
    </Loaded>
  </div>
</div>

<style>
  .reports {
    display: flex;
    flex: 1;
    min-width: 0;
    min-height: 0;
    background: var(--surface);
  }
  nav {
    flex: none;
    width: 196px;
    overflow: auto;
    padding: 0 8px 16px;
    border-right: 1px solid var(--line);
  }
  h3 {
    padding: 14px 8px 2px;
    color: var(--text-3);
    font-weight: 500;
  }
  a {
    flex: none;
    height: 30px;
    padding: 0 8px;
    border-radius: var(--radius);
    color: var(--text-2);
    white-space: nowrap;
  }
  button {
    flex: none;
    margin-top: 12px;
  }
  a:hover {
    background: var(--hover);
  }
  a[aria-current] {
    background: var(--accent-soft);
    color: var(--accent);
    font-weight: 500;
  }
  @media (max-width: 760px) {
    .reports {
      flex-direction: column;
    }
    nav {
      display: flex;
      width: auto;
      padding: 8px;
      border-right: 0;
      border-bottom: 1px solid var(--line);
    }
  }
</style>
