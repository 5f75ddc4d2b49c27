<!-- "Warn above [ ], critical above [ ], for [ ]". -->
<script lang="ts">
  type Name = 'warning' | 'critical' | 'delay';

  interface Props {
    below: boolean;
    unit: string;
    value: (name: Name) => string;
    placeholder: (name: Name) => string;
    onchange: (name: Name, text: string) => void;
    /** False for a check of a state, which has only a delay. */
    numbers?: boolean;
  }
  let { below, unit, value, placeholder, onchange, numbers = true }: Props = $props();

  const id = $props.id();
  const side = $derived(below ? 'below' : 'above');
  const note = $derived.by(() => {
    if (unit === 's') return 'or at, like 2s or 500 ms';
    return unit ? `or at, in ${unit}` : 'or at';
  });
</script>

{#snippet field(name: Name, caption: string, hint: string)}
  <div class="field">
    <div class="row">
      <label for="{id}-{name}">{caption}</label><span class="hint" id="{id}-{name}-note">{hint}</span>
    </div>
    <input
      id="{id}-{name}"
      class="input"
      autocomplete="off"
      aria-describedby="{id}-{name}-note"
      list={name === 'delay' ? `${id}-delays` : undefined}
      placeholder={placeholder(name)}
      value={value(name)}
      oninput={(event) => onchange(name, event.currentTarget.value)}
    />
  </div>
{/snippet}

<div class="columns">
  {#if numbers}
    {@render field('warning', `Warn ${side}`, note)}
    {@render field('critical', `Critical ${side}`, note)}
  {/if}
  {@render field('delay', 'For', 'such as 30s or 5m')}
</div>
<datalist id="{id}-delays">
  {#each ['0s', '30s', '1m', '5m', '15m', '1h'] as delay (delay)}<option value={delay}></option>{/each}
</datalist>
