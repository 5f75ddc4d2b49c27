<!-- What a display shows while it is not signed in. -->
<script lang="ts">
  import { Action } from '../api/resource.svelte';
  import { display } from '../state/display.svelte';
  import { session } from '../state/session.svelte';
  import Failure from '../ui/Failure.svelte';
  import Icon from '../ui/Icon.svelte';
  import Silence from './Silence.svelte';

  const action = new Action();
  const off = $derived(display.refused || session.ended);
  const title = $derived(off ? 'This display is switched off' : 'Connecting…');
</script>

<svelte:head><title>{title}</title></svelte:head>

<main>
  <Icon name={off ? 'lock' : 'offline'} size={56} />
  <h1>{title}</h1>
  <p class="soft" role="alert">
    {#if off}
      Nothing is monitored on this screen. Its link is no longer valid. An administrator can create a new one in
      Dashboards › Displays.
    {:else}Nothing is monitored on this screen until the node answers.{/if}
  </p>
  <div class="row">
    <Silence />
    <button class="button" disabled={action.busy} onclick={() => action.run(() => display.leave())}>
      Sign in instead
    </button>
  </div>
  <Failure problem={action.problem} />
</main>

<style>
  main {
    display: grid;
    place-content: center;
    justify-items: center;
    gap: 20px;
    min-height: 100%;
    padding: 24px;
    background: var(--hatch);
    text-align: center;
  }
  h1 {
    font-size: clamp(24px, 4vw, 96px);
    line-height: 1.2;
  }
  p {
    max-width: 36em;
    font-size: clamp(14px, 1.4vw, 36px);
    line-height: 1.5;
  }
</style>
