<!-- Assigns a channel and a standby route to many sites. -->
<script lang="ts">
  import { Action, Resource } from '../../api/resource.svelte';
  import { create, ownKinds } from '../../api/tree';
  import type { FieldSpec } from '../../api/types';
  import { caption } from '../../format/words';
  import { arrange } from '../../forms/controls';
  import { given, toDraft, type Draft } from '../../forms/draft';
  import Field from '../../forms/Field.svelte';
  import Folded from '../../forms/Folded.svelte';
  import { toast } from '../../state/overlays.svelte';
  import { session } from '../../state/session.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { filesOf, PREFIX } from './standby';

  let { close }: { close: () => void } = $props();

  const LABELS: Record<string, string> = { email: 'Mail', webhook: 'Chat, SMS or webhook' };
  const DELAYS = { '30s': '30 seconds', '1m': '1 minute', '5m': '5 minutes', '15m': '15 minutes' };
  const SEVERITIES = ['warning', 'error', 'critical'];
  /** A channel that is created over a link cannot have these. */
  const REFUSED = ['personal', 'api_url', 'api_token', 'api_interval'];

  const action = new Action();
  const declared = new Resource(ownKinds);
  const channels = $derived(declared.value?.filter((k) => k.traits?.over_links) ?? []);
  const settingsOf = (wanted: string) => declared.value?.find((k) => k.name === wanted)?.settings ?? [];

  let name = $state('staff');
  let kind = $state('email');
  let after = $state('1m');
  let severity = $state('warning');
  let selection = $state<Record<string, Draft>>({});
  let drafts = $state<Record<string, Draft>>({});

  const selectors = $derived(settingsOf('fleet-assignment').filter((s) => ['sites', 'site_tags'].includes(s.name)));
  const specs = $derived(settingsOf(kind).filter((s) => !REFUSED.includes(s.name)));
  const fields = $derived(arrange(specs, kind, (key) => drafts[key] ?? specs.find((s) => s.name === key)?.default));

  async function assign() {
    const secret = specs.filter((s) => s.secret).map((s) => s.name);
    const files = filesOf({ name, kind, settings: given(specs, drafts), secret, severity, after });
    await create(`/fleet/${PREFIX}${name}`, 'fleet-assignment', '', { values: { ...selection, ...files }, texts: {} });
    toast(`Added ${PREFIX}${name}`);
    close();
  }
</script>

{#snippet field(spec: FieldSpec)}
  <Field
    {spec}
    {kind}
    value={drafts[spec.name] ?? toDraft(spec, spec.default)}
    onchange={(draft) => (drafts[spec.name] = draft)}
  />
{/snippet}

<Dialog
  help="form/standby"
  title="Tell these people only while {session.nodeName} is unreachable"
  submit="Assign"
  onsubmit={assign}
  disabled={!declared.value}
  {action}
  {close}
>
  <p class="soft">
    Each site sends its own alerts while it is cut off, beginning with those that nobody has acknowledged. It must
    accept assignments and support, and export secrets.
  </p>
  <label class="field">
    <span>Name</span><input class="input mono" required pattern="[\w\-]+" bind:value={name} />
  </label>
  {#each selectors as spec (spec.name)}
    <Field
      {spec}
      kind="fleet-assignment"
      value={selection[spec.name] ?? ''}
      invalid={action.problem?.field === spec.name}
      onchange={(draft) => (selection[spec.name] = draft)}
    />
  {/each}
  <div class="columns">
    <label class="field">
      <span>After a cut of</span>
      <select class="input" bind:value={after}>
        {#each Object.entries(DELAYS) as [value, label] (value)}<option {value}>{label}</option>{/each}
      </select>
    </label>
    <label class="field">
      <span>Minimum severity</span>
      <select class="input" bind:value={severity}>
        {#each SEVERITIES as value (value)}<option {value}>{value}</option>{/each}
      </select>
    </label>
  </div>
  <label class="field">
    <span>Send by</span>
    <select class="input" bind:value={kind} onchange={() => (drafts = {})}>
      {#each channels as { name: value } (value)}<option {value}>{LABELS[value] ?? caption(value)}</option>{/each}
    </select>
  </label>
  <p class="notice" data-tone="warning">
    <Icon name="warning" />The administrator of a site can obtain a password or token that is sent there. Use an account
    that can do nothing else.
  </p>
  <Folded {...fields} {field} />
</Dialog>
