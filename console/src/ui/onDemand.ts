import type { Component } from 'svelte';
import Lazy from './Lazy.svelte';

/** A view whose code is fetched when it is first shown, which keeps the first page small. */
export function onDemand(load: () => Promise<{ default: Component }>): Component {
  return (internals) => Lazy(internals, { load });
}
