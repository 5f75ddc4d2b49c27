<!-- Shows what the node warns of before an edit, and offers to take over the routes that lose their author. -->
<script lang="ts">
  import { change, describe } from '../api/tree';
  import { plural } from '../format/words';
  import { toastFailure } from '../state/overlays.svelte';
  import Dialog from '../ui/Dialog.svelte';

  interface Props {
    title: string;
    warnings: string[];
    submit: string;
    run: () => Promise<unknown>;
    close: () => void;
  }
  let { title, warnings, submit, run, close }: Props = $props();

  const routes = $derived(warnings.flatMap((text) => /^The route (\S+) loses its author/.exec(text)?.[1] ?? []));
  let takeOver = $state(false);

  async function confirm() {
    // Failures are only reported: a route at an unreachable site must not keep a departing user's account open.
    if (takeOver) await Promise.all(routes.map((path) => becomeAuthor(path).catch(toastFailure)));
    await run();
    close();
  }

  async function becomeAuthor(path: string) {
    const { revision, settings } = await describe(path);
    await change(path, revision, { settings: { channel: settings.find((s) => s.name === 'channel')?.value } });
  }
</script>

<Dialog help={routes.length > 0 ? 'kind/route' : undefined} {title} {close} {submit} danger onsubmit={confirm}>
  {#each warnings as paragraph, i (i)}<p class="soft wrap">{paragraph}</p>{/each}
  {#if routes.length > 0}
    <label class="choice">
      <input type="checkbox" bind:checked={takeOver} />
      <span>
        <strong>Take over {plural(routes.length, 'route')}</strong>
        <span class="muted">Their channels then get the alerts that you may see.</span>
      </span>
    </label>
  {/if}
</Dialog>
