<!-- One action on an incident, with a comment for its timeline. -->
<script lang="ts" module>
  const CHANGES = {
    mitigate: {
      title: 'Mark as mitigated',
      submit: 'Mark mitigated',
      about: 'The harm has stopped, but work remains.',
    },
    resolve: { title: 'Resolve the incident', submit: 'Resolve', about: 'It can be reopened later.' },
    reopen: { title: 'Reopen the incident', submit: 'Reopen', about: 'It has to be acknowledged again.' },
    escalate: {
      title: 'Escalate the incident',
      submit: 'Escalate',
      about: 'The tier above is asked to acknowledge it.',
    },
    assign: {
      title: 'Assign the incident',
      submit: 'Assign',
      about: 'Leave the owner empty to remove the assignment.',
    },
    severity: { title: 'Change the severity', submit: 'Save', about: '' },
    title: { title: 'Change the title', submit: 'Save', about: '' },
    attach: { title: 'Attach a procedure', submit: 'Attach', about: '' },
    'release-ticket': {
      title: 'Release the ticket',
      submit: 'Release',
      about: 'Its desk stops updating it, and another desk can take the incident.',
    },
  };

  export type Change = keyof typeof CHANGES;
</script>

<script lang="ts">
  import { repeatable } from '../../api/incidents';
  import { Resource } from '../../api/resource.svelte';
  import { children } from '../../api/tree';
  import type { Incident } from '../../api/types';
  import { base, parent } from '../../format/paths';
  import { SEVERITIES } from '../../format/tones';
  import { capital, plural } from '../../format/words';
  import { session } from '../../state/session.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { perform } from './actions';
  import ProcedurePicker from './ProcedurePicker.svelte';

  let { incident, action, close }: { incident: Incident; action: Change; close: () => void } = $props();

  const { title, submit, about } = $derived(CHANGES[action]);
  const once = repeatable();
  const users = new Resource(async (signal) =>
    action === 'assign' ? (await children('/users', {}, signal)).children : [],
  );

  function initial(): string {
    if (action === 'assign') return session.who?.name ?? '';
    return action === 'severity' || action === 'title' ? incident[action] : '';
  }

  let value = $state(initial());
  let text = $state('');
</script>

<Dialog
  help="kind/incident"
  {title}
  {submit}
  {close}
  onsubmit={() => perform(incident.id, once({ action, value, text })).then(close)}
>
  {#if about}<p class="soft">{about}</p>{/if}
  {#if action === 'assign'}
    <label class="field"><span>Owner</span><input class="input" list="owners" autocapitalize="off" bind:value /></label>
    <datalist id="owners">
      {#each users.value ?? [] as user (user.path)}<option value={base(user.path)}>{user.label}</option>{/each}
    </datalist>
  {:else if action === 'severity'}
    <label class="field">
      <span>Severity</span>
      <select class="input" bind:value>
        {#each SEVERITIES as one (one)}<option value={one}>{capital(one)}</option>{/each}
      </select>
    </label>
  {:else if action === 'title'}
    <label class="field"><span>Title</span><input class="input" required bind:value /></label>
  {:else if action === 'attach'}
    <ProcedurePicker site={parent(parent(incident.path))} required bind:value />
  {:else if action === 'resolve' && incident.active_alerts}
    <div class="notice" data-tone="warning">
      <Icon name="warning" />
      <p>{plural(incident.active_alerts, 'alert has', 'alerts have')} not ended.</p>
    </div>
  {/if}
  <label class="field">
    <span>Comment</span><textarea class="input" placeholder="Optional" bind:value={text}></textarea>
  </label>
</Dialog>
