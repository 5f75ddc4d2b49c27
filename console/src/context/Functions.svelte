<script lang="ts">
  import type { Context, Fn } from '../api/types';
  import { withoutCommands } from '../format/hints';
  import { caption } from '../format/words';
  import CallDialog from '../forms/CallDialog.svelte';
  import { openDialog } from '../state/overlays.svelte';
  import { session } from '../state/session.svelte';

  let { context }: { context: Context } = $props();

  function locked(fn: Fn): string | undefined {
    if (fn.local && context.via?.length) return `Only at ${context.via.at(-1)}`;
    if (!session.can(context.path, fn.right)) return `Needs ${fn.right}`;
  }
</script>

<ul class="scroll">
  {#each context.functions as fn (fn.name)}
    <li class="row">
      <div class="grow">
        <strong>{caption(fn.name)}</strong>
        <p class="hint">{withoutCommands(fn.description ?? '')}</p>
      </div>
      {#if locked(fn)}<span class="badge">{locked(fn)}</span>
      {:else}<button
          class="button"
          aria-label="Run {caption(fn.name)}"
          onclick={() => openDialog(CallDialog, { context, fn })}
        >
          Run…
        </button>{/if}
    </li>
  {/each}
</ul>

<style>
  li {
    gap: 16px;
    padding: 12px 16px;
    border-bottom: 1px solid var(--line);
  }
</style>
