<!-- A command or a secret to be pasted elsewhere. -->
<script lang="ts">
  import { toast, toastFailure } from '../state/overlays.svelte';
  import Icon from './Icon.svelte';

  let { text, label }: { text: string; label: string } = $props();
  let copied = $state(false);

  async function copy() {
    await navigator.clipboard.writeText(text);
    copied = true;
    toast('Copied');
  }
</script>

<div class="copy">
  <code class="grow wrap" data-testid={label}>{text}</code>
  <button type="button" class="button icon" aria-label="Copy {label}" onclick={() => copy().catch(toastFailure)}>
    <Icon name={copied ? 'check' : 'copy'} />
  </button>
</div>

<style>
  .copy {
    display: flex;
    align-items: flex-start;
    gap: 12px;
    padding: 8px 8px 8px 12px;
    border: 1px solid var(--line);
    border-radius: var(--radius);
    background: var(--sunken);
  }
  code {
    padding-block: 6px;
    user-select: all;
  }
</style>
