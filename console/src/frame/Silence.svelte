<!-- Silences the alarm, or says that the browser blocks it. -->
<script lang="ts">
  import { alarm } from '../state/alarm.svelte';
  import { preferences } from '../state/preferences.svelte';
  import { speaker } from '../state/speaker.svelte';
  import Icon from '../ui/Icon.svelte';

  /** Unlike the other shortcuts, M also works while a dialog covers the button. */
  function onkey({ key, ctrlKey, metaKey, altKey, target }: KeyboardEvent) {
    if ((target as HTMLElement).matches('input:not([type=checkbox]), textarea, select')) return;
    if (key.toLowerCase() === 'm' && alarm.signal && !(ctrlKey || metaKey || altKey)) alarm.silence();
  }
</script>

<svelte:window onkeydowncapture={onkey} />

{#if preferences.sound && speaker.blocked}
  <!-- Any click allows sound, so this one needs no handler. -->
  <button class="button blocked" data-tone="warning" aria-label="Sound is blocked. Click to allow it">
    <Icon name="mute" /><span class="wide-only">Sound is blocked. Click to allow it</span>
  </button>
{:else if alarm.signal}
  <button
    class="button primary"
    aria-label="Silence"
    aria-keyshortcuts="M"
    title="Silence until something new happens (M)"
    onclick={() => alarm.silence()}
  >
    <Icon name="sound" /><span class="wide-only">Silence</span>
  </button>
{/if}

<style>
  button {
    flex: none;
  }
  .blocked {
    border-color: var(--tone-mark);
    background: var(--tone-soft);
    color: var(--tone);
  }
</style>
