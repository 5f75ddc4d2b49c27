<!-- Changes the levels and the delay of a user's definition: in place, or for one part in a copy of it. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { change, create } from '../../api/tree';
  import type { Alert } from '../../api/types';
  import { base, join, parent, slug, title } from '../../format/paths';
  import { toDraft } from '../../forms/draft';
  import { inUnit } from '../../forms/limit';
  import LimitFields from '../../forms/LimitFields.svelte';
  import { toast } from '../../state/overlays.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import { subjectOf } from '../alerts/names';
  import { leaveOut, type Definition } from './definition';

  let { alert, definition, close }: { alert: Alert; definition: Definition; close: () => void } = $props();

  const { context, text, subject, shared } = untrack(() => definition);
  const limit = $state({
    warning: text('warning_at'),
    critical: text('critical_at'),
    hysteresis: '',
    delay: String(toDraft({ name: 'delay', type: 'duration' }, text('delay'))),
    below: text('direction') === 'below',
  });
  const numbers = Boolean(text('warning_at') || text('critical_at'));
  /** What the node writes itself, and what a copy for one variable has no use for. */
  const NOT_COPIED = ['author', 'principal', 'builtin', 'watch', 'except'];
  let scope = $state('one');
  let copied = false;

  async function save() {
    const { warning, critical, delay } = inUnit(limit, alert.unit ?? '');
    const typed = Object.entries({ warning_at: warning, critical_at: critical, delay });
    const texts = Object.fromEntries(typed.filter(([, value]) => value.trim()));
    if (shared && scope === 'one') await saveCopy(texts);
    else {
      const emptied = typed.filter(([name]) => !texts[name]).map(([name]) => [name, null]);
      await change(context.path, context.revision, { texts, settings: Object.fromEntries(emptied) });
    }
    toast('Saved');
    close();
  }

  /** The copy comes first, so that the variable is never unwatched. */
  async function saveCopy(texts: Record<string, string>) {
    const replaced = [...NOT_COPIED, 'warning_at', 'critical_at', 'delay'];
    const kept = context.settings.filter((s) => !replaced.includes(s.name) && s.value !== null);
    const values = { ...Object.fromEntries(kept.map((s) => [s.name, s.value])), watch: `${subject}:${alert.variable}` };
    // Routes take a copy for its original by that name.
    const name = `${base(context.path).slice(0, 200)}-${slug(base(subject)).slice(0, 20)}-${crypto.randomUUID().slice(0, 4)}`;
    const label = [...`${title(context)}: ${subjectOf(alert)}`].slice(0, 60).join('');
    if (!copied) await create(join(parent(context.path), name), 'alert', label, { values, texts });
    copied = true;
    await leaveOut(definition, alert.variable);
  }
</script>

<Dialog help="kind/alert" title="Change {title(context)}" onsubmit={save} wide {close}>
  {#if shared}
    <label class="field">
      <span>Applies to</span>
      <select class="input" bind:value={scope}>
        <option value="one">Only {subjectOf(alert)}</option>
        <option value="all">All that it watches</option>
      </select>
    </label>
  {/if}
  <LimitFields
    below={limit.below}
    unit={alert.unit ?? ''}
    {numbers}
    value={(name) => limit[name]}
    placeholder={() => 'None'}
    onchange={(name, typed) => (limit[name] = typed)}
  />
  {#if shared && scope === 'one'}
    <p class="hint">
      It gets a copy of the definition, and the original leaves it out. A route that names the original does not take
      the copy's alerts.
    </p>
  {/if}
</Dialog>
