<!-- Where a new probe connects to. Offers the address in the browser, and lets the node accept links there. -->
<script lang="ts">
  import { Action } from '../../api/resource.svelte';
  import { write } from '../../api/tree';
  import Failure from '../../ui/Failure.svelte';

  /** `accepts` says whether the node takes links at `offer`, and is undefined until that is known. */
  let {
    addresses = $bindable(),
    parent,
    offer,
    accepts,
  }: { addresses: string; parent: string; offer?: string; accepts?: boolean } = $props();

  const action = new Action();
  const allow = () => action.run(() => write('/links:accept_on_api', { value: true }));
</script>

{#snippet field()}
  <label class="field">
    <span>Address that the probe connects to</span><input
      class="input mono"
      placeholder="e.g. hq.example.org:7443"
      bind:value={addresses}
    />
  </label>
{/snippet}

{#if offer}
  {@render field()}
  {#if accepts === false}
    <p class="notice" data-tone="unknown">
      {parent} does not accept links at {offer}, the address in your browser. If you allow that, a probe needs only
      HTTPS to get through a firewall.
    </p>
    <div>
      <button type="button" class="button" disabled={action.busy} onclick={allow}>Accept links at this address</button>
    </div>
    {#if action.problem}<Failure problem={action.problem} />{/if}
  {:else if accepts}
    <p class="hint">
      The address in your browser works wherever the site can open this console. Leave the field empty to use the node’s
      own names and its port for links.
    </p>
  {/if}
{:else}
  <details>
    <summary>{parent} is behind a router or a load balancer</summary>
    {@render field()}
  </details>
{/if}
