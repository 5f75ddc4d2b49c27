<!-- The settings of one report, its result, and what can be done with it. The URL has the settings. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { Readings } from '../../api/readings.svelte';
  import { Action, Resource } from '../../api/resource.svelte';
  import { call } from '../../api/tree';
  import type { Child, FieldSpec, Kind } from '../../api/types';
  import { title } from '../../format/paths';
  import { plural } from '../../format/words';
  import CreateDialog from '../../forms/CreateDialog.svelte';
  import { toDraft } from '../../forms/draft';
  import Field from '../../forms/Field.svelte';
  import { existing } from '../../forms/routing';
  import { openDialog, toast } from '../../state/overlays.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import { zone } from '../../state/zone.svelte';
  import Empty from '../../ui/Empty.svelte';
  import Failure from '../../ui/Failure.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Loaded from '../../ui/Loaded.svelte';
  import Menu, { type MenuItem } from '../../ui/Menu.svelte';
  import Value from '../../ui/Value.svelte';
  import Area from './Area.svelte';
  import { DELIVERY, run, save, type ReportType } from './report';
  import Result from './Result.svelte';
  import Stored from './Stored.svelte';

  let { type, kind, saved }: { type: ReportType; kind: Kind; saved?: Child } = $props();

  const action = new Action();
  const path = $derived(saved?.path);
  const readings = new Readings(() => (path ? [path] : []));
  const reading = (name: string) => (path ? readings.get(path, name) : undefined);
  const fields = $derived(kind.settings.filter((s) => !DELIVERY.includes(s.name) && (!path || s.name === 'period')));

  // As text, so that opening the side panel does not run the report again.
  const applied = $derived(
    JSON.stringify({
      timezone: path ? undefined : zone.name,
      ...Object.fromEntries(fields.flatMap(({ name }) => (route.params[name] ? [[name, route.params[name]]] : []))),
    }),
  );
  const settings = $derived(JSON.parse(applied) as Record<string, string>);
  let drafts = $derived({ ...settings });
  const choice = $derived(JSON.stringify(path ? { saved: path } : { type: type.id }));
  const query = $derived({ ...(JSON.parse(choice) as Record<string, string>), ...settings });
  const ready = $derived(Boolean(path ?? (!type.needs || settings[type.needs])));
  const report = new Resource(async (signal) => (ready ? run(query, signal) : undefined));

  const isBasic = ({ name }: FieldSpec) => ['period', 'step', 'target', 'tenants', 'prices', type.needs].includes(name);
  const paths = $derived(fields.find((spec) => spec.name === 'paths'));
  const rest = $derived(fields.filter((spec) => !isBasic(spec)));
  /** Starts unfolded if the URL sets one of the folded settings. */
  const unfolded = untrack(() => rest.some(({ name }) => name !== 'timezone' && route.params[name]));

  function valueOf(spec: FieldSpec) {
    const standard = toDraft(spec, reading(spec.name)?.value ?? spec.default);
    const draft = drafts[spec.name];
    return typeof standard === 'boolean' && draft ? draft === 'true' : (draft ?? standard);
  }

  function apply(changed: Record<string, string> = {}) {
    const before = applied;
    route.go(route.with({ ...drafts, ...changed }));
    if (applied === before) report.refresh();
  }

  function submit(event: SubmitEvent) {
    event.preventDefault();
    apply();
  }

  const downloads = Object.entries({ pdf: 'PDF', xlsx: 'Excel', csv: 'CSV', html: 'HTML' }).map(
    ([format, label]): MenuItem => ({
      label,
      icon: 'download',
      run: () => action.run(() => save({ ...query, format }, `report.${format}`)),
    }),
  );

  const keep = (delivery: Record<string, string> = {}) =>
    openDialog(CreateDialog, {
      noun: type.id === 'table' ? 'table' : 'report',
      site: '/',
      folder: '/reports',
      preset: { ...drafts, ...delivery },
      accepts: (k: Kind) => k.name === kind.name,
    });

  async function mailMonthly() {
    const [channel = ''] = await existing('/', 'channels', 'email');
    keep({ schedule: '0 6 1 * *', period: 'last-month', channel });
  }

  async function mail() {
    toast(`Mailed: ${String((await call(`${path}:send`)).results[0]?.value)}`);
  }
</script>

{#snippet field(spec: FieldSpec)}
  <div class={{ wide: ['query', 'paths', 'maintenance'].includes(spec.name) }} title={spec.description}>
    <Field
      {spec}
      kind={kind.name}
      site={spec.name === 'prices' ? session.tenant?.home : undefined}
      required={!path && spec.name === type.needs}
      value={valueOf(spec)}
      onchange={(draft) => (drafts = { ...drafts, [spec.name]: String(draft) })}
    />
  </div>
{/snippet}

<header class="bar">
  <div class="grow title">
    <h1>{saved ? title(saved) : type.title}</h1>
    <p class="muted">
      {#if reading('state')?.value === 'failing'}
        <span class="toned" data-tone="warning">The schedule is failing: {reading('detail')?.value}</span>
      {:else if reading('next_run')?.value}
        Next run: <Value value={reading('next_run')?.value} type="time" name="" />
      {:else}{kind.description}{/if}
    </p>
  </div>
  {#if report.value}
    <Menu label="Download" trigger="button" items={downloads}><Icon name="download" size={14} />Download</Menu>
  {/if}
  {#if path}
    {#if reading('channel')?.value && session.can(path, 'operate')}
      <button class="button" disabled={action.busy} onclick={() => action.run(mail)}>
        <Icon name="channel" />Mail now
      </button>
    {/if}
    {#if session.can(path, 'configure')}
      <button class="button" disabled={action.busy} onclick={() => action.run(() => call(`${path}:store`))}>
        <Icon name="add" />Store now
      </button>
    {/if}
    <a class="button" href={route.panel({ context: path, tab: 'settings' })}><Icon name="edit" />Settings</a>
  {:else if session.can('/reports', 'configure')}
    <button class="button" onclick={() => action.run(mailMonthly)}><Icon name="channel" />Mail monthly</button>
    <button class="button" onclick={() => keep()}><Icon name="add" />Save or schedule</button>
  {/if}
</header>

<div class="scroll">
  {#if path && (reading('schedule')?.value || Number(reading('stored_runs')?.value))}<Stored {path} />{/if}
  <form class="pad stack tight" onsubmit={submit}>
    <div class="fields">
      {#if paths}<Area paths={String(valueOf(paths))} onchange={(chosen) => apply({ paths: chosen })} />{/if}
      {#each fields.filter(isBasic) as spec (spec.name)}{@render field(spec)}{/each}
      <button class="button primary"><Icon name="play" />Run</button>
    </div>
    {#if rest.length}
      <details open={unfolded}>
        <summary>{plural(rest.length, 'more setting')}</summary>
        <div class="fields">
          {#each rest as spec (spec.name)}{@render field(spec)}{/each}
        </div>
      </details>
    {/if}
  </form>
  {#if action.problem}<div class="pad"><Failure problem={action.problem} /></div>{/if}
  {#if ready}
    <Loaded from={report}>
      {#snippet children(result)}{#if result}<Result report={result} />{/if}{/snippet}
    </Loaded>
  {:else}
    <Empty
      icon={type.icon}
      title="Enter the {type.needs}, and press Run"
      text={fields.find((s) => s.name === type.needs)?.description}
    />
  {/if}
</div>

<style>
  header {
    padding-block: 14px;
  }
  .title {
    min-width: 240px;
  }
  form {
    border-bottom: 1px solid var(--line);
  }
  .fields {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(160px, 1fr));
    gap: 10px 12px;
    align-items: end;
  }
  details .fields {
    padding-top: 8px;
  }
  /* The descriptions are tooltips here, so that the result is on the first screen. */
  form :global([id$='-hint']) {
    display: none;
  }
  .wide {
    grid-column: 1 / -1;
  }
  form button {
    justify-self: start;
  }
</style>
