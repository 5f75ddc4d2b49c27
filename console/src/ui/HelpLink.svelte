<!-- Opens the manual at a topic. internal/help/topics.go says which section that is. -->
<script lang="ts">
  import { helpOn } from '../api/help';
  import Icon from './Icon.svelte';

  let { topic }: { topic: string } = $props();
</script>

<a class="button quiet icon" href={helpOn(topic)} target="_blank" aria-label="Help" title="Help">
  <Icon name="help" />
</a>
