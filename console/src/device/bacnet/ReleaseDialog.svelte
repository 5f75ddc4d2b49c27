<!-- Releases one priority of an object. -->
<script lang="ts">
  import { call } from '../../api/tree';
  import type { Context } from '../../api/types';
  import CommandDialog from './CommandDialog.svelte';
  import { levelText } from './priorities';

  let { context, level, value, close }: { context: Context; level: number; value: string; close: () => void } =
    $props();

  const send = (queue?: string) => call(`${context.path}:release`, { texts: { priority: String(level) } }, queue);
</script>

<CommandDialog {context} verb="Release" {send} {close}>
  <p>
    This removes the value <strong><bdi>{value}</bdi></strong> from {levelText(level)}, whoever wrote it. The highest
    remaining priority, or the default, is then in control.
  </p>
</CommandDialog>
