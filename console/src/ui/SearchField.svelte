<script lang="ts">
  import type { HTMLInputAttributes } from 'svelte/elements';
  import Icon from './Icon.svelte';

  interface Props extends Omit<HTMLInputAttributes, 'value'> {
    /** What screen readers call it. */
    label: string;
    value?: string;
    /** It takes the free width of its row. */
    grow?: boolean;
    /** The view's main search, which the key / focuses. */
    main?: boolean;
  }

  let { label, value = $bindable(''), grow = true, main = false, ...input }: Props = $props();
</script>

<label class={['search', { grow }]}>
  <Icon name="search" />
  <input class="input" type="search" aria-label={label} data-search={main || undefined} bind:value {...input} />
</label>
