<!-- Moves a tenant to another worker: checks that, and shows how far it is. -->
<script lang="ts">
  import { Action, Resource } from '../../../api/resource.svelte';
  import { ask, call, records } from '../../../api/tree';
  import { base, parent } from '../../../format/paths';
  import References from '../../../forms/References.svelte';
  import { useSites } from '../../../state/overview.svelte';
  import Dialog from '../../../ui/Dialog.svelte';

  interface Props {
    path: string;
    name: string;
    /** Returns the present text of one of the tenant's settings or variables. */
    textOf: (name: string) => string;
    close: () => void;
  }
  let { path, name, textOf, close }: Props = $props();

  const sites = useSites();
  const action = new Action();
  const others = $derived(
    sites.remote
      .filter((site) => parent(site.path) === '/workers')
      .map((site) => base(site.path))
      .filter((other) => other !== textOf('worker')),
  );
  const movingTo = $derived(textOf('moving_to'));

  let chosen = $state('');
  let sameAddresses = $state(false);
  let force = $state(false);
  /** The worker of the move that was begun or seen here. */
  let target = $state('');
  let seenMoving = $state(false);
  const worker = $derived(chosen || (others[0] ?? ''));
  const texts = $derived({ worker, same_addresses: String(sameAddresses), force: String(force) });

  $effect(() => {
    if (movingTo) [target, seenMoving] = [target || movingTo, true];
  });

  const preview = new Resource(async (signal) => {
    if (!worker || target) return undefined;
    return records((await ask(`${path}:move`, { ...texts, dry_run: 'true' }, signal)).references).map((row) => ({
      ...row,
      node: row.node ?? '',
      outcome: row.outcome ?? '',
    }));
  });

  async function begin() {
    await call(`${path}:move`, { texts });
    target = worker;
  }
</script>

<Dialog
  help="form/move-tenant"
  title="Move {name} to another worker"
  submit="Move tenant"
  onsubmit={target || !worker ? undefined : begin}
  disabled={!preview.value || Boolean(preview.problem)}
  {action}
  wide
  {close}
>
  {#if target && (movingTo || !seenMoving)}
    <p class="notice" role="status">{movingTo ? `Moving ${textOf('detail')}.` : 'The move has begun.'}</p>
    <div class="row">
      <p class="hint">It goes on if you close this.</p>
      <button type="button" class="button compact" onclick={() => action.run(() => call(`${path}:cancel_move`))}>
        Cancel the move
      </button>
    </div>
  {:else if target}
    <p role="status">
      {textOf('worker') === target
        ? `${name} has moved to ${target}.`
        : `The move was canceled, and ${name} is still on ${textOf('worker')}.`}
    </p>
  {:else if !worker}
    <p class="soft">There is no other worker. Add one first.</p>
  {:else}
    <p class="soft">
      Its settings, history, alerts and probes go with it. It is unwatched for some seconds, and each of the two workers
      reloads once.
    </p>
    <label class="field">
      <span>Worker</span>
      <select class="input" bind:value={() => worker, (value) => (chosen = value)}>
        {#each others as other (other)}<option>{other}</option>{/each}
      </select>
    </label>
    {#if textOf('allow')}
      <label class="row">
        <input type="checkbox" bind:checked={sameAddresses} />
        <span>The private addresses in <code>{textOf('allow')}</code> are the same equipment at {worker}</span>
      </label>
    {/if}
    <label class="row">
      <input type="checkbox" bind:checked={force} /> Begin even if a probe has not shown that it reaches {worker}
    </label>
    <div aria-live="polite">
      {#if preview.problem}
        <p class="small toned wrap" data-tone="warning">{preview.problem.message}</p>
      {:else if preview.value}
        <References references={preview.value} />
      {:else}
        <p class="hint">Asking the workers and the probes…</p>
      {/if}
    </div>
  {/if}
</Dialog>
