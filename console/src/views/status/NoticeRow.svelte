<script lang="ts">
  import { remove, write } from '../../api/tree';
  import { exact } from '../../format/time';
  import { clock } from '../../state/clock.svelte';
  import { openDialog, toastFailure } from '../../state/overlays.svelte';
  import { session } from '../../state/session.svelte';
  import Confirm from '../../ui/Confirm.svelte';
  import Menu, { type MenuItem } from '../../ui/Menu.svelte';
  import NoticeDialog from './NoticeDialog.svelte';
  import { NOTICE_TYPES, type Notice, type StatusPage } from './pages';

  let { page, notice }: { page: StatusPage; notice: Notice } = $props();

  // The shared clock ticks slowly, and what has just been posted or ended must not wait for it.
  const now = $derived(notice && Math.max(clock.now, Date.now()));
  const isActive = $derived(notice.from <= now && now < notice.until);
  const when = $derived.by(() => {
    if (notice.until <= now) return `Ended ${exact(notice.until)}`;
    if (!isActive) return `Begins ${exact(notice.from)}`;
    return notice.until === Infinity ? `Since ${exact(notice.from)}` : `Until ${exact(notice.until)}`;
  });

  const end = () => write(`${notice.path}:until`, { value: new Date().toISOString() }).catch(toastFailure);
  const discard = () =>
    openDialog(Confirm, {
      title: `Remove ${notice.title}?`,
      text: 'It disappears from the page. This cannot be undone.',
      submit: 'Remove',
      run: () => remove(notice.path),
    });
  const actions: MenuItem[] = [
    { label: 'Edit…', icon: 'edit', run: () => openDialog(NoticeDialog, { page, notice, type: notice.type }) },
    { label: 'Remove…', icon: 'remove', run: discard },
  ];
</script>

<li class="row">
  <div class="grow">
    <p class="wrap"><strong><bdi>{notice.title}</bdi></strong></p>
    <p class="hint">{NOTICE_TYPES[notice.type]} · {when}</p>
  </div>
  {#if session.can(notice.path, 'configure')}
    {#if isActive}<button class="button compact" onclick={end}>End now</button>{/if}
    <Menu label="Actions for {notice.title}" items={actions} />
  {/if}
</li>

<style>
  li {
    padding: 8px 16px;
    border-top: 1px solid var(--line);
  }
</style>
