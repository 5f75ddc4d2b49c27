<script lang="ts">
  let { value = $bindable() }: { value: string } = $props();

  const id = $props.id();
</script>

<label class="field"><span>Time zone</span><input class="input" placeholder="The node's" list={id} bind:value /></label>
<datalist {id}>
  {#each Intl.supportedValuesOf('timeZone') as name (name)}<option value={name}></option>{/each}
</datalist>
