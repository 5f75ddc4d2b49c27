<!-- Says what the patterns in a field match now, shortly after the user has stopped typing. -->
<script lang="ts">
  import { asProblem } from '../api/http';
  import { natural } from '../format/order';
  import { plural } from '../format/words';
  import { items, match, relativeTo, type Matched, type Naming } from './paths';

  let { text, root, naming }: { text: string; root: string; naming: Naming } = $props();

  const [SHOWN, PATTERNS] = [5, 10];
  let results = $state.raw<(Matched & { problem?: string })[]>([]);
  const patterns = $derived(items(text).filter((pattern) => pattern !== '/**'));
  const asked = $derived(JSON.stringify([root, naming.kind, patterns.slice(0, PATTERNS)]));

  $effect(() => {
    const [root, kind, patterns] = JSON.parse(asked) as [string, string | null, string[]];
    const ended = new AbortController();
    const one = (pattern: string) =>
      match(root, pattern, kind ?? undefined, ended.signal).catch((error) => {
        const { kind, message } = asProblem(error);
        return { pattern, found: [], complete: true, problem: kind === 'not-found' ? undefined : message };
      });
    const timer = setTimeout(async () => {
      const answers = await Promise.all(patterns.map(one));
      if (!ended.signal.aborted) results = answers;
    }, 300);
    results = [];
    return () => {
      clearTimeout(timer);
      ended.abort();
    };
  });

  function summary({ found, complete }: Matched): string {
    if (found.length === 0)
      return complete ? 'matches nothing that you can see' : 'covers too many contexts for a preview';
    const some = found.toSorted(natural).slice(0, SHOWN);
    const count = plural(found.length, naming.variables ? 'variable' : 'context');
    const list = some.map((path) => relativeTo(root, path)).join(', ');
    return `matches ${complete ? '' : 'at least '}${count}: ${list}${found.length > SHOWN ? ', …' : ''}`;
  }
</script>

<div aria-live="polite">
  {#each results as result, i (i)}
    {const empty = $derived(result.complete && result.found.length === 0)}
    <p class={['wrap', empty ? 'small toned' : 'hint']} data-tone={empty ? 'warning' : undefined}>
      <code>{result.pattern}</code>
      {result.problem ? `could not be checked: ${result.problem}` : summary(result)}
    </p>
  {/each}
  {#if patterns.length > PATTERNS}<p class="hint">Only the first {PATTERNS} are previewed.</p>{/if}
</div>
