<!-- Posts a notice or planned maintenance on a status page, or edits one. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { apply, create } from '../../api/tree';
  import { fromLocalInput, HOUR, toLocalInput } from '../../format/time';
  import { zone } from '../../state/zone.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import { NOTICE_TYPES, serviceNames, type Notice, type NoticeType, type StatusPage } from './pages';

  interface Props {
    page: StatusPage;
    type: NoticeType;
    notice?: Notice;
    close: () => void;
  }
  let { page, type: proposed, notice, close }: Props = $props();

  const names = untrack(() => serviceNames(page.rows));
  const stored = untrack(() => notice);
  const isMaintenance = untrack(() => proposed === 'maintenance');
  const nextHour = Math.ceil(Date.now() / HOUR) * HOUR;
  const asInput = (time: number) => (Number.isFinite(time) ? toLocalInput(time) : '');

  let type = $state(untrack(() => proposed));
  let title = $state(stored?.title ?? (isMaintenance ? 'Planned maintenance' : ''));
  let text = $state(stored?.text ?? '');
  let from = $state(asInput(stored?.from ?? (isMaintenance ? nextHour : Infinity)));
  let until = $state(asInput(stored?.until ?? (isMaintenance ? nextHour + HOUR : Infinity)));
  let services = $state(stored?.services.filter((name) => names.includes(name)) ?? []);

  /** A field has only minutes, so one that was not touched keeps its exact time. */
  function instant(input: string, before = Infinity): string | null {
    if (!input) return null;
    return new Date(input === asInput(before) ? before : fromLocalInput(input)).toISOString();
  }

  async function save() {
    const settings = {
      type,
      title,
      text,
      services: services.join('\n'),
      from: instant(from, stored?.from), // without one, the node takes its own time
      until: instant(until, stored?.until),
    };
    if (stored) await apply([{ path: stored.path, change: { settings } }]);
    else await create(`${page.path}/${type}-${Date.now()}`, 'status-notice', '', { values: settings, texts: {} });
    close();
  }

  const heading = isMaintenance ? 'Plan maintenance' : 'Post a notice';

  function choose(name: string, on: boolean): void {
    services = names.filter((other) => (other === name ? on : services.includes(other)));
  }
</script>

<Dialog
  help="kind/status-notice"
  title={stored ? `Edit ${stored.title}` : heading}
  submit={stored ? 'Save' : 'Post'}
  onsubmit={save}
  {close}
>
  <label class="field">
    <span>Title</span><input class="input" dir="auto" required bind:value={title} />
  </label>
  {#if !isMaintenance}
    <div class="row" role="radiogroup" aria-label="Type">
      {#each ['notice', 'incident'] as const as one (one)}
        <label class="row"><input type="radio" name="type" value={one} bind:group={type} />{NOTICE_TYPES[one]}</label>
      {/each}
    </div>
  {/if}
  <label class="field">
    <span>Text</span><textarea class="input" dir="auto" bind:value={text}></textarea>
  </label>
  {#if isMaintenance || stored}
    <div class="columns">
      <label class="field">
        <span>From</span><input class="input" type="datetime-local" required bind:value={from} />
      </label>
      <label class="field">
        <span>Until</span><input class="input" type="datetime-local" required={isMaintenance} bind:value={until} />
      </label>
    </div>
    <p class="hint">
      In the time zone {zone.name}.
      {#if isMaintenance}This only announces the work. To silence alerts, also add a maintenance window.{/if}
    </p>
  {/if}
  <div class="field" role="group" aria-labelledby="notice-services">
    <span id="notice-services">Affected services</span>
    <div class="row wrapping services">
      {#each names as name (name)}
        <label class="row">
          <input type="checkbox" bind:checked={() => services.includes(name), (on) => choose(name, on)} /><bdi>
            {name}
          </bdi>
        </label>
      {/each}
    </div>
    <p class="hint">With none ticked, it concerns all of them. Everything here is public while the page is.</p>
  </div>
</Dialog>

<style>
  textarea.input {
    min-height: 72px;
  }
  .services,
  [role='radiogroup'] {
    column-gap: 16px;
  }
</style>
