<script lang="ts">
  import { Resource } from '../../api/resource.svelte';
  import { ask, records } from '../../api/tree';
  import { timeKey } from '../../format/order';
  import { fromLocalInput } from '../../format/time';
  import { toneOf } from '../../format/tones';
  import { toast, toastFailure } from '../../state/overlays.svelte';
  import { session } from '../../state/session.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import { Sort } from '../../ui/sort.svelte';
  import SortedTable from '../../ui/SortedTable.svelte';
  import Status from '../../ui/Status.svelte';
  import Time from '../../ui/Time.svelte';

  /** With a path it is the short form for one context. */
  let { path }: { path?: string } = $props();

  const address = $derived(session.tenant ? `${session.tenant.path}/users:audit` : '/system:audit');
  let who = $state('');
  let outcome = $state('');
  let filters = $state({ path: '', operation: '', since: '', until: '' });
  const sort = new Sort();
  let pages = $state(['']);

  function filter(name: keyof typeof filters, text: string) {
    filters[name] = text.trim();
    pages = [''];
  }

  function instant(input: string): string {
    const time = fromLocalInput(input);
    return Number.isNaN(time) ? '' : new Date(time).toISOString();
  }

  const log = new Resource(async (signal) => {
    const period = { since: instant(filters.since), until: instant(filters.until) };
    const chosen = { who, outcome, path: path ?? filters.path, operation: filters.operation, ...period };
    const texts = Object.entries({ ...chosen, before: pages.at(-1), limit: '200' }).filter(([, value]) => value);
    const { rows, more } = await ask(address, Object.fromEntries(texts) as Record<string, string>, signal);
    return { rows: records(rows).sort((a, b) => Number(b.seq) - Number(a.seq)), more };
  });

  async function verify() {
    const { whole, broken, problem } = await ask('/system:verify_audit');
    if (whole) toast('The audit log’s hash chain is intact');
    else toastFailure(`The audit log is broken at row ${broken}: ${problem}`);
  }
</script>

{#if !path}
  <div class="bar">
    <input
      class="input fit"
      type="search"
      aria-label="User"
      placeholder="User"
      value={who}
      onchange={(e) => ([who, pages] = [e.currentTarget.value, ['']])}
    />
    <select class="input fit" aria-label="Outcome" bind:value={outcome} onchange={() => (pages = [''])}>
      <option value="">
        Any outcome
      </option>{#each ['done', 'forwarded', 'refused', 'failed', 'unknown', 'confirmed', 'sent', 'not-followed'] as one (one)}<option>
          {one}
        </option>{/each}
    </select>
    <input
      class="input fit"
      type="search"
      aria-label="Path"
      placeholder="Path, like /devices"
      onchange={(e) => filter('path', e.currentTarget.value)}
    />
    <input
      class="input fit"
      type="search"
      aria-label="Operation"
      placeholder="Operation, like set"
      onchange={(e) => filter('operation', e.currentTarget.value)}
    />
    <label class="row">
      From <input class="input fit" type="datetime-local" onchange={(e) => filter('since', e.currentTarget.value)} />
    </label>
    <label class="row">
      Until <input class="input fit" type="datetime-local" onchange={(e) => filter('until', e.currentTarget.value)} />
    </label>
    <span class="grow"></span>
    {#if !session.tenant}
      <button class="button" onclick={() => verify().catch(toastFailure)}>Verify integrity</button>
    {/if}
  </div>
{/if}
<Loaded from={log}>
  {#snippet children({ rows, more })}
    {#if rows.length === 0}
      <Empty icon="audit" title="No entries" text="This log has what was done at or through this node." />
    {:else}
      <!-- svelte-ignore a11y_no_noninteractive_tabindex (a scrolling region must be reachable by keyboard) -->
      <div class="scroll" role="region" aria-label="Audit log" tabindex="0">
        <SortedTable
          {rows}
          key={(r) => r.seq}
          partial={Boolean(more) || pages.length > 1}
          {sort}
          columns={[
            { title: 'When', by: (r) => timeKey(r.time) },
            { title: 'Who', by: (r) => r.who },
            { title: 'Outcome', by: (r) => r.outcome },
            { title: 'What', by: (r) => `${r.operation} ${r.path} ${r.name}` },
            ...(session.tenant ? [] : [{ title: 'Old value', by: (r: Record<string, string>) => r.old }]),
          ]}
        >
          {#snippet children(row)}
            {const word = $derived(/^[\w-]*/.exec(row.outcome ?? '')?.[0] ?? '')}
            <tr>
              <td class="muted"><Time at={row.time} /></td>
              <td title={row.from}>{row.who}</td>
              <td title={row.outcome}><Status {word} tone={word === 'refused' ? 'warning' : toneOf(word)} /></td>
              <td class="prose what">
                {row.operation}
                <code>{path === row.path ? row.name : [row.path, row.name].filter(Boolean).join(':')}</code>
                <span class="muted">{row.what}</span>
                {#if row.operation === 'confirm'}<div class="soft">{row.outcome?.slice(word.length + 2)}</div>{/if}
              </td>
              {#if !session.tenant}<td class="prose muted">{row.old}</td>{/if}
            </tr>
          {/snippet}
        </SortedTable>
        {#if more || pages.length > 1}
          <div class="row pad">
            <button class="button" disabled={pages.length === 1} onclick={() => pages.pop()}>Newer</button>
            <button class="button" disabled={!more} onclick={() => pages.push(rows.at(-1)?.seq ?? '')}>Older</button>
          </div>
        {/if}
      </div>
    {/if}
  {/snippet}
</Loaded>

<style>
  td.what {
    width: 100%;
    min-width: 320px;
  }
</style>
