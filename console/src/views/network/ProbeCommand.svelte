<!-- The command that redeems an invitation. -->
<script lang="ts">
  import Copy from '../../ui/Copy.svelte';
  import Time from '../../ui/Time.svelte';

  let {
    caption,
    command,
    expires,
    uses = 1,
  }: { caption: string; command: string; expires: string; uses?: number } = $props();
</script>

<div class="field">
  <span>{caption}</span>
  <Copy label="probe command" text={command} />
  <p class="hint">
    The invitation works {uses > 1 ? `${uses} times` : 'once'} and expires <Time at={expires} />. It is not shown again.
  </p>
  <p class="hint">If the site reaches the Internet only through a proxy, add <code>--proxy http://HOST:PORT</code>.</p>
</div>
