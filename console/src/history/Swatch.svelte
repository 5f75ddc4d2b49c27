<script lang="ts">
  import { colourOf, isDotted } from './names';

  let { line }: { line: { style: number; shift?: number } } = $props();
</script>

<i
  style:color="var({colourOf(line.style)})"
  style:border-top-style={line.shift ? 'dashed' : isDotted(line.style) ? 'dotted' : 'solid'}
></i>

<style>
  i {
    flex: none;
    width: 12px;
    border-top-width: 3px;
    border-radius: 2px;
  }
</style>
