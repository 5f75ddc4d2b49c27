<script lang="ts">
  import { capital } from '../format/words';
  import { dismiss, overlays } from '../state/overlays.svelte';
  import Icon from '../ui/Icon.svelte';
</script>

<div class="toasts stack tight" role="status">
  {#each overlays.toasts as toast (toast)}
    <div class="toast row" data-tone={toast.failed ? 'critical' : 'normal'}>
      <span class="toned row mark"><Icon name={toast.failed ? 'warning' : 'check'} /></span>
      <p class="grow wrap">{capital(toast.text)}</p>
      {#await toast.action then action}
        {#if action}
          <button
            class="button compact"
            onclick={() => {
              dismiss(toast);
              action.run();
            }}
          >
            {action.label}
          </button>
        {/if}
      {/await}
      {#if toast.failed}<button class="button quiet compact" onclick={() => dismiss(toast)}>Dismiss</button>{/if}
    </div>
  {/each}
</div>

<style>
  .toasts {
    position: fixed;
    bottom: 64px;
    left: 50%;
    z-index: 20;
    align-items: center;
    width: min(520px, 100vw - 32px);
    translate: -50%;
    pointer-events: none;
  }
  .toast {
    padding: 8px 14px 8px 12px;
    border: 1px solid var(--line-strong);
    border-radius: 8px;
    background: var(--raised);
    box-shadow: var(--shadow);
  }
  .toast[data-tone='critical'] {
    border-color: var(--tone-mark);
    pointer-events: auto;
  }
  button {
    pointer-events: auto;
  }
  .mark {
    flex: none;
  }
</style>
