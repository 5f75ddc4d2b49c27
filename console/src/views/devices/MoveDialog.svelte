<!-- Moves several devices into a folder, each at its own node. -->
<script lang="ts">
  import { asProblem } from '../../api/http';
  import { Action, Resource } from '../../api/resource.svelte';
  import { previewMove } from '../../api/tree';
  import type { Child, Done } from '../../api/types';
  import { base, join } from '../../format/paths';
  import { plural } from '../../format/words';
  import { inParallel } from '../../forms/changes';
  import MovePreview, { typingPause } from '../../forms/MovePreview.svelte';
  import { labelOf } from '../../state/labels.svelte';
  import { toast, toastFailure } from '../../state/overlays.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Failure from '../../ui/Failure.svelte';
  import { loadDevices } from './devices';
  import FolderPicker from './FolderPicker.svelte';
  import { createFolder, folderAt, moveAll, rootOf, type Move } from './folders';
  import type { Folder } from './naming';

  interface Props {
    /** The user chooses the folder, unless each has its new path already. */
    devices: { path: string; to?: string }[];
    /** The new folders on those paths. */
    folders?: Folder[];
    moved?: (moves: Move[]) => void;
    close: () => void;
  }
  let { devices, folders = [], moved, close }: Props = $props();

  const action = new Action();
  const known = new Resource<Child[]>((signal) => loadDevices('', signal, false));
  let destination = $state({ folder: '', added: '' });
  let rights = $state(true);
  /** A second attempt leaves out what the first has moved. */
  const done = $state<Move[]>([]);

  const roots = $derived(new Set(devices.map(({ path }) => rootOf(path))));
  /** The chosen folder at each node. */
  const found = new Resource(async (signal) => {
    const at = [...roots].map(async (root) => [root, await folderAt(root, destination, signal)] as const);
    return new Map(await Promise.all(at));
  });
  function targetOf(path: string): string {
    const folder = found.value?.get(rootOf(path));
    return folder ? join(folder.path, base(path)) : path;
  }
  const moves = $derived(
    devices
      .map(({ path, to }) => ({ path, to: to ?? targetOf(path) }))
      .filter(({ path, to }) => path !== to && !done.some((move) => move.path === path)),
  );
  const clash = $derived([...Map.groupBy(moves, (move) => move.to)].find(([, same]) => same.length > 1)?.[0]);

  const preview = new Resource(async (signal) => {
    if (action.busy) return undefined;
    const [asked, follow] = [moves, rights];
    await typingPause();
    const references = new Map<string, NonNullable<Done['references']>[number]>();
    await inParallel(asked, async ({ path, to }) => {
      const answer = await previewMove(path, to, follow, signal).catch((error) => {
        throw new Error(`${labelOf(path)}: ${asProblem(error).message}`);
      });
      for (const one of answer.references ?? []) references.set(JSON.stringify(one), one);
    });
    return [...references.values()];
  });

  function moveBack() {
    const back = done.map(({ path, to }) => ({ path: to, to: path }));
    moveAll(back, rights).then(() => toast(`Moved ${plural(back.length, 'device')} back`), toastFailure);
  }

  async function submit() {
    // A node that refuses the folder or cannot be reached fails its moves too, and is named for those.
    const planned = moves;
    for (const folder of [...folders, ...(found.value?.values() ?? [])]) await createFolder(folder).catch(() => {});
    await moveAll(planned, rights, done).finally(() => moved?.(done));
    toast(`Moved ${plural(done.length, 'device')}`, Promise.resolve({ label: 'Undo', run: moveBack }));
    close();
  }
</script>

<Dialog
  help="form/move-devices"
  title="Move {plural(devices.length, 'device')}"
  submit="Move"
  onsubmit={submit}
  disabled={!moves.length || Boolean(clash)}
  {action}
  {close}
>
  {#if !devices[0]?.to}
    <FolderPicker devices={known.value?.filter(({ path }) => roots.has(rootOf(path))) ?? []} bind:destination />
  {/if}
  <Failure problem={found.problem} />
  <p class="hint">Each keeps its ID, secrets, events, history and open alerts, and stays at its node.</p>
  {#if action.busy}
    <progress aria-label="Moved" max={done.length + moves.length} value={done.length}></progress>
  {:else if clash}
    <p class="notice" data-tone="warning">Several of them are named {base(clash)}. Rename one first.</p>
  {:else if moves.length}
    <MovePreview {preview} bind:rights />
  {/if}
</Dialog>

<style>
  progress {
    width: 100%;
    accent-color: var(--accent-solid);
  }
</style>
