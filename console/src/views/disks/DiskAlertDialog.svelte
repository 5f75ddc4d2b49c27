<!-- One limit on the days until full of all disks. It is an ordinary alert definition. -->
<script lang="ts">
  import { asProblem } from '../../api/http';
  import { Resource } from '../../api/resource.svelte';
  import { change, create, describe } from '../../api/tree';
  import { DAYS } from '../../history/forecast';
  import { toast } from '../../state/overlays.svelte';
  import { session } from '../../state/session.svelte';
  import Dialog from '../../ui/Dialog.svelte';
  import Loaded from '../../ui/Loaded.svelte';

  let { path, close }: { path: string; close: () => void } = $props();

  const watch = `${session.tenant?.path ?? ''}/**:${DAYS}`;
  const saved = new Resource(async (signal) => {
    const absent = (error: unknown) => (asProblem(error).kind === 'not-found' ? undefined : Promise.reject(error));
    const context = await describe(path, signal).catch(absent);
    const setting = (name: string) => context?.settings.find((s) => s.name === name)?.value ?? null;
    if (context && !String(setting('watch')).endsWith(`:${DAYS}`)) throw new Error(`${path} is another definition`);
    return { context, setting };
  });
  const limit = (name: string, proposed: number) =>
    saved.value?.context ? (saved.value.setting(name) as number | null) : proposed;
  let warning = $derived(limit('warning_at', 14));
  let critical = $derived(limit('critical_at', 3));

  async function save() {
    const context = saved.value?.context;
    const limits = { warning_at: warning, critical_at: critical };
    if (context) {
      await change(path, context.revision, { settings: { ...limits, enabled: true } });
    } else {
      const given = Object.fromEntries(Object.entries(limits).filter(([, days]) => days !== null));
      const message = '{device}: the disk {label} will be full in {value} days';
      // The delay outlasts a temporary file.
      const texts = { watch, direction: 'below', hysteresis: '2', delay: '30m', message };
      await create(path, 'alert', 'Disk will soon be full', { values: given, texts });
    }
    toast(`${context ? 'Changed' : 'Added'} the alert definition`);
    close();
  }
</script>

<Dialog
  help="form/disk-alert"
  title="Alert before a disk is full"
  submit={saved.value?.context ? 'Change limit' : 'Add limit'}
  onsubmit={save}
  disabled={!saved.value || (warning ?? critical) === null}
  {close}
>
  <Loaded from={saved}>
    <div class="columns">
      <label class="field">
        <span>Warning, days before</span><input class="input" type="number" min="0" step="any" bind:value={warning} />
      </label>
      <label class="field">
        <span>Critical, days before</span><input class="input" type="number" min="0" step="any" bind:value={critical} />
      </label>
    </div>
    <p class="hint">
      It covers every disk that you may see, including later ones. An alert ends when its disk is no longer forecast to
      fill, as after a clean-up.
    </p>
  </Loaded>
</Dialog>
