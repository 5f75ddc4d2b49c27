<!-- The next step as one big button, and everything else in a menu. Only acknowledging acts at once,
     because the button changes under the finger when somebody else is faster. -->
<script lang="ts">
  import { awaitsResponse, expectedState, saveReview } from '../../api/incidents';
  import { Action } from '../../api/resource.svelte';
  import type { Incident } from '../../api/types';
  import { parent, within } from '../../format/paths';
  import { alerts } from '../../state/alerts.svelte';
  import { openDialog } from '../../state/overlays.svelte';
  import { session } from '../../state/session.svelte';
  import { zone } from '../../state/zone.svelte';
  import Failure from '../../ui/Failure.svelte';
  import Icon from '../../ui/Icon.svelte';
  import type { IconName } from '../../ui/icons';
  import Menu, { type MenuItem } from '../../ui/Menu.svelte';
  import { perform } from './actions';
  import ChangeDialog, { type Change } from './ChangeDialog.svelte';
  import DeskDialog from './DeskDialog.svelte';
  import PickDialog from './PickDialog.svelte';

  let { incident }: { incident: Incident } = $props();

  const request = new Action();
  const item = (label: string, icon: IconName, run: () => unknown): MenuItem => ({ label, icon, run });
  const change = (label: string, icon: IconName, action: Change) =>
    item(label, icon, () => openDialog(ChangeDialog, { incident, action }));

  const acknowledge = item('Acknowledge', 'check', () =>
    request.run(() => perform(incident.id, { action: 'acknowledge' })),
  );
  const mitigate = change('Mark mitigated…', 'role', 'mitigate');
  const resolve = change('Resolve…', 'resolved', 'resolve');
  const review = item('Download review', 'download', () => request.run(() => saveReview(incident.id, zone.name)));

  function merge({ id, path }: Incident) {
    openDialog(PickDialog, {
      title: 'Merge an incident into this one',
      text: 'Its alerts and its timeline become part of this one, which stands for it in lists.',
      submit: 'Merge',
      offers: (other) => other.id !== id && within(other.path, parent(parent(path))),
      run: (other) => perform(id, { action: 'merge', value: other.id }),
    });
  }

  /** The most likely one comes first. */
  function offered(): MenuItem[] {
    if (!incident.may_act) return [review];

    const edits = [
      change('Assign…', 'user', 'assign'),
      change('Change severity…', 'warning', 'severity'),
      change('Change title…', 'edit', 'title'),
    ];
    if (expectedState(incident) === 'resolved') return [review, change('Reopen…', 'refresh', 'reopen'), ...edits];

    // It pages again when its severity is raised, or its alert is handed back.
    const pages = alerts.unacknowledged.some((alert) => alert.active && alert.path === incident.path);
    return [
      ...(awaitsResponse(incident) || pages ? [acknowledge] : []),
      ...(expectedState(incident) === 'mitigated' ? [] : [mitigate]),
      resolve,
      ...(session.tenant ? [] : [change('Escalate…', 'escalate', 'escalate')]),
      incident.ticket_detail?.desk
        ? change('Release the ticket…', 'desk', 'release-ticket')
        : item('Hand over to a desk…', 'desk', () => openDialog(DeskDialog, { incident })),
      ...edits,
      change('Attach a procedure…', 'procedure', 'attach'),
      item('Merge…', 'merge', () => merge(incident)),
      review,
    ];
  }

  const [next = review, ...others] = $derived(offered());
</script>

<Failure problem={request.problem} />
<div class="row">
  <button class={['button next', { primary: incident.may_act }]} disabled={request.busy} onclick={next.run}>
    {#if next.icon}<Icon name={next.icon} size={18} />{/if}{next.label}
  </button>
  {#if incident.may_act}
    <button
      class="button icon note"
      aria-label="Write a note"
      onclick={() => document.getElementById('incident-note')?.focus()}
    >
      <Icon name="comment" size={18} />
    </button>
    <Menu label="More actions" trigger="button icon" items={others}><Icon name="more" size={18} /></Menu>
  {/if}
</div>
{#if !incident.may_act}<p class="hint">Working on this incident needs the right to operate.</p>{/if}

<style>
  .row > :global(.button) {
    width: 40px;
    height: 40px;
  }
  .note {
    display: none;
  }
  .next {
    flex: 1;
    gap: 8px;
    font-size: 14px;
  }
  @media (max-width: 760px) {
    .row > :global(.button) {
      width: 52px;
      height: 52px;
    }
    .note {
      display: flex;
    }
    .next {
      font-size: 17px;
    }
    .row :global([popover]) {
      max-height: calc(100dvh - 140px);
    }
    .row :global([popover] button) {
      height: 44px;
    }
  }
</style>
