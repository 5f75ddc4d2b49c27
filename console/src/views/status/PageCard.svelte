<!-- One status page: whether it is public, what it shows, and its notices. -->
<script lang="ts">
  import { Readings } from '../../api/readings.svelte';
  import { call, remove } from '../../api/tree';
  import { base } from '../../format/paths';
  import type { Tone } from '../../format/tones';
  import { capital } from '../../format/words';
  import { openDialog } from '../../state/overlays.svelte';
  import { session } from '../../state/session.svelte';
  import Confirm from '../../ui/Confirm.svelte';
  import Copy from '../../ui/Copy.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Menu, { type MenuItem } from '../../ui/Menu.svelte';
  import Status from '../../ui/Status.svelte';
  import NoticeDialog from './NoticeDialog.svelte';
  import NoticeRow from './NoticeRow.svelte';
  import PageDialog from './PageDialog.svelte';
  import { publicUrl, serviceNames, tenantOfPage, type NoticeType, type StatusPage } from './pages';

  let { page }: { page: StatusPage } = $props();

  const VISIBILITIES: Record<string, { tone: Tone; text: string }> = {
    published: { tone: 'normal', text: 'Public' },
    unpublished: { tone: 'off', text: 'Not published' },
    'not-allowed': { tone: 'warning', text: 'Not allowed by the provider' },
  };

  const readings = new Readings(() =>
    ['visibility', 'problem', 'author_problem'].map((name) => `${page.path}:${name}`),
  );
  const read = (name: string) => String(readings.get(page.path, name)?.value ?? '');
  const visibility = $derived(read('visibility'));
  const problem = $derived(read('author_problem') || read('problem'));
  const url = $derived(publicUrl(page.path));
  const names = $derived(serviceNames(page.rows).join(', '));
  const tenant = $derived(session.tenant ? undefined : tenantOfPage(page.path));
  const mayManage = $derived(session.can(page.path, 'administer'));
  const mayPost = $derived(session.can(`${page.path}/notice`, 'configure'));

  const confirm = (submit: string, text: string[], run: () => Promise<unknown>) =>
    openDialog(Confirm, { title: `${submit} ${page.title}?`, text, submit, run });
  const publish = () =>
    confirm('Publish', [`Anybody can then see its notices, and the state and uptime of ${names}, at:`, url], () =>
      call(`${page.path}:publish`),
    );
  const unpublish = () =>
    confirm('Unpublish', ['It goes offline at once. Its services and notices are kept.'], () =>
      call(`${page.path}:unpublish`),
    );
  const discard = () =>
    confirm('Remove', ['It goes offline at once, with its notices. This cannot be undone.'], () => remove(page.path));
  const post = (type: NoticeType) => openDialog(NoticeDialog, { page, type });

  const actions = $derived<MenuItem[]>([
    { label: 'Edit…', icon: 'edit', run: () => openDialog(PageDialog, { page }) },
    ...(visibility === 'unpublished' ? [] : [{ label: 'Unpublish…', icon: 'lock' as const, run: unpublish }]),
    { label: 'Remove…', icon: 'remove', run: discard },
  ]);
</script>

<section class="card" aria-label={page.title}>
  <header>
    <h2 class="clip"><bdi>{page.title}</bdi></h2>
    {#if !readings.loading}<Status word="unknown" {...VISIBILITIES[visibility]} badge />{/if}
    <span class="grow"></span>
    {#if visibility === 'published'}
      <a class="button" href={url} target="_blank" rel="noreferrer"><Icon name="open" />Open</a>
    {:else if visibility === 'unpublished' && mayManage}
      <button class="button" onclick={publish}>Publish…</button>
    {/if}
    {#if mayManage}<Menu label="Actions for {page.title}" items={actions} />{/if}
  </header>
  <div class="stack pad">
    {#if visibility === 'published'}<Copy text={url} label="address" />{/if}
    {#if problem}
      <div class="notice" data-tone="warning">
        <Icon name="warning" />
        <p class="wrap">{capital(problem)}. The page shows it as unknown until an administrator edits the page.</p>
      </div>
    {/if}
    <dl class="facts">
      {#if tenant}<dt>Tenant</dt>
        <dd>{base(tenant)}</dd>{/if}
      <dt>Services</dt>
      <dd>{names}</dd>
    </dl>
    {#if mayPost}
      <div class="row wrapping">
        <button class="button" onclick={() => post('notice')}><Icon name="comment" />Post a notice</button>
        <button class="button" onclick={() => post('maintenance')}><Icon name="maintenance" />Plan maintenance</button>
      </div>
    {/if}
  </div>
  {#if page.notices.length}
    <ul aria-label="Notices">
      {#each page.notices as notice (notice.path)}<NoticeRow {page} {notice} />{/each}
    </ul>
  {/if}
</section>
