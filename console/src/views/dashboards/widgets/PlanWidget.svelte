<script lang="ts">
  import { namesOf } from '../../../history/names';
  import { useSites } from '../../../state/overview.svelte';
  import { route } from '../../../state/route.svelte';
  import Mark from '../../../ui/Mark.svelte';
  import { resolve, type Widget } from '../model';
  import Picture from '../Picture.svelte';
  import { useBoard } from '../values.svelte';

  let { widget }: { widget: Widget } = $props();

  const [board, sites] = [useBoard(), useSites()];
  const path = $derived(resolve(board.root, widget.path ?? '/'));
  const pins = $derived((widget.pins ?? []).map((pin) => ({ ...pin, shown: board.shown(pin.variable, widget) })));
</script>

<Picture {path}>
  {#each pins as { x, y, shown }, i (i)}
    {const verdict = $derived(shown.doubt ?? shown.alarm)}
    {const [name = ''] = $derived(namesOf([shown.labels], sites))}
    <a
      class={['pin', { abnormal: verdict, stale: shown.doubt }]}
      data-tone={verdict?.tone ?? 'normal'}
      style:left="{x}%"
      style:top="{y}%"
      title="{name}{verdict ? `: ${verdict.word}` : ''}"
      href={route.panel({ context: shown.labels.path })}
    >
      <span class="hint clip">{verdict?.word ?? name.split(' · ')[0]}</span>
      <span class="row number">
        {#if verdict}<Mark tone={verdict.tone} size={10} />{/if}<strong>{shown.text}</strong>
      </span>
    </a>
  {/each}
</Picture>

<style>
  .pin {
    position: absolute;
    display: flex;
    flex-direction: column;
    align-items: center;
    max-width: 140px;
    padding: 3px 8px 2px;
    border: 1px solid var(--line-strong);
    border-radius: var(--radius);
    background-color: var(--raised);
    translate: -50% -50%;
  }
  .pin > span {
    gap: 4px;
    max-width: 100%;
  }
  .pin.abnormal {
    z-index: 1;
    border-color: var(--tone-mark);
    background-color: var(--tone-soft);
  }
  .abnormal:not(.stale) {
    color: var(--tone);
  }
  @container (max-width: 420px) {
    .pin {
      padding: 0 4px;
      font-size: 12px;
    }
    .hint {
      display: none;
    }
  }
</style>
