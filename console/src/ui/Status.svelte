<!-- A severity or a state as colour, shape and word. -->
<script lang="ts">
  import { toneOf, type Tone } from '../format/tones';
  import { caption } from '../format/words';
  import Mark from './Mark.svelte';

  let {
    word,
    tone = toneOf(word),
    text,
    badge = false,
  }: { word: string; tone?: Tone; text?: string; badge?: boolean } = $props();
</script>

<span class={['status', { badge }]} data-tone={tone}>
  <Mark {tone} />{text ?? (word === 'ok' ? 'OK' : caption(word))}
</span>

<style>
  .status {
    display: inline-flex;
    flex: none;
    align-items: center;
    gap: 6px;
    color: var(--tone);
    white-space: nowrap;
    vertical-align: top;
  }
</style>
