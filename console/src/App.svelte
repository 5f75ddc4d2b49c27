<script lang="ts">
  import Enrol from './frame/Enrol.svelte';
  import Frame from './frame/Frame.svelte';
  import SignIn from './frame/SignIn.svelte';
  import { alarm } from './state/alarm.svelte';
  import './state/preferences.svelte';
  import { session } from './state/session.svelte';

  void session.start();
  alarm.start();
</script>

{#if session.mustEnrol}
  <Enrol />
{:else if session.who}
  <Frame />
{:else if session.who === null || session.forTerminal}
  <SignIn />
{/if}
