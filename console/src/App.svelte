<script lang="ts">
  import DisplayOff from './frame/DisplayOff.svelte';
  import Enrol from './frame/Enrol.svelte';
  import Frame from './frame/Frame.svelte';
  import Locked from './frame/Locked.svelte';
  import SignIn from './frame/SignIn.svelte';
  import { alarm } from './state/alarm.svelte';
  import { display } from './state/display.svelte';
  import './state/preferences.svelte';
  import { session } from './state/session.svelte';

  void (display.active ? display.run() : session.start());
  alarm.start();
</script>

{#if session.mustEnrol}
  <Enrol />
{:else if session.who}
  <div hidden={session.ended || display.blank}>
    {#key display.paths}<Frame />{/key}
  </div>
  {#if session.ended}<Locked />{:else if display.blank}<DisplayOff />{/if}
{:else if display.active}
  <DisplayOff />
{:else if session.who === null || session.forTerminal}
  <SignIn />
{/if}
