<!-- Which node owns a context, the links that it arrives over, and how fresh it is after each. -->
<script lang="ts">
  import type { Context } from '../api/types';
  import { display } from '../format/values';
  import { session } from '../state/session.svelte';
  import Icon from '../ui/Icon.svelte';
  import Status from '../ui/Status.svelte';
  import Time from '../ui/Time.svelte';

  let { context }: { context: Context } = $props();
  const time = (text?: string) => display(text, 'duration');
</script>

<div class="scroll stack pad">
  <dl class="facts">
    <dt>Owner</dt>
    <dd>{context.via?.at(-1) ?? `${session.nodeName} (this node)`}</dd>
    {#if context.freshness}<dt>Last confirmed</dt>
      <dd><Time at={context.freshness.as_of} /></dd>{/if}
    <dt>Kind</dt>
    <dd>
      {context.kind}
      <p class="hint">{context.description}</p>
    </dd>
    {#if context.position}<dt>Position</dt>
      <dd>{context.position.latitude}, {context.position.longitude}</dd>{/if}
    {#if context.tags}<dt>Tags</dt>
      <dd>
        {#each Object.entries(context.tags) as [key, value] (key)}
          {const from = $derived(context.tag_sources?.[key])}
          <p>
            <span class="mono">{key}={value}</span>
            {#if from !== context.path}<span class="muted">from {from}</span>{/if}
          </p>
        {/each}
      </dd>{/if}
  </dl>
  {#if context.freshness}
    <ol aria-label="Way to the owner">
      <li class="node row"><Icon name="node" />{session.nodeName}</li>
      {#each context.freshness.hops as hop (hop.path)}
        <li class="hop row wrapping">
          <Status word={hop.state} />
          <span class="muted">for <Time at={hop.since} bare /></span>
          {#if hop.lag}<span class="muted">· round trip {time(hop.lag)}</span>{/if}
          {#if hop.samples_behind}<span class="muted">· values {time(hop.samples_behind)} behind</span>{/if}
          {#if hop.changes_behind}<span class="muted">· settings {time(hop.changes_behind)} behind</span>{/if}
        </li>
        <li class="node row"><Icon name="node" />{hop.from}</li>
      {/each}
    </ol>
  {/if}
  <details>
    <summary>Identifiers</summary>
    <dl class="facts">
      <dt>ID</dt>
      <dd class="mono">{context.id}</dd>
      <dt>Revision</dt>
      <dd class="mono">{context.revision}</dd>
    </dl>
  </details>
</div>

<style>
  .node {
    width: 220px;
    height: 36px;
    padding: 0 12px;
    border: 1px solid var(--line-strong);
    border-radius: var(--radius);
    font-weight: 500;
  }
  .hop {
    margin-left: 19px;
    padding: 14px 16px;
    border-left: 1px solid var(--line-strong);
  }
</style>
