<!-- The fields of a rotation. The base rotation has no name, end or rule for holidays. -->
<script lang="ts">
  import { items } from '../../forms/paths';
  import type { Layer } from './layers';

  let { layer = $bindable(), users, isBase = false }: { layer: Layer; users: string[]; isBase?: boolean } = $props();

  function addUser(select: HTMLSelectElement) {
    layer.users = [...items(layer.users), select.value].join(', ');
    select.value = '';
  }
</script>

<div class="row users">
  <label class="field grow">
    <span>Users, in turn</span><input class="input" required={!isBase} autocapitalize="off" bind:value={layer.users} />
  </label>
  {#if users.length}
    <select class="input fit" aria-label="Add a user" onchange={(event) => addUser(event.currentTarget)}>
      <option value="">Add…</option>
      {#each users as user (user)}<option>{user}</option>{/each}
    </select>
  {/if}
</div>
<div class="columns">
  <label class="field">
    <span>Each turn lasts</span><input
      class="input"
      required={isBase}
      placeholder={isBase ? 'e.g. 12h, 1d, 1w' : 'As above'}
      bind:value={layer.shift}
    />
  </label>
  <label class="field">
    <span>First turn begins</span><input
      class="input"
      type="datetime-local"
      required={isBase}
      bind:value={layer.start}
    />
  </label>
  <label class="field">
    <span>Only during</span><input class="input" placeholder="e.g. mon-fri 08:00-18:00" bind:value={layer.hours} />
  </label>
  {#if !isBase}
    <label class="field"><span>Layer name</span><input class="input" bind:value={layer.name} /></label>
    <label class="field">
      <span>Layer ends</span><input class="input" type="datetime-local" bind:value={layer.end} />
    </label>
    <label class="field">
      <span>On holidays</span>
      <select class="input" bind:value={layer.holidays}>
        <option value="">As on other days</option>
        <option value="off">Not on call</option>
        <option value="all-day">On call all day</option>
        <option value="only">On call only then</option>
      </select>
    </label>
  {/if}
</div>

<style>
  .users {
    align-items: flex-end;
  }
</style>
