<!-- The line below a device's name: its site, model, address and uptime. -->
<script lang="ts">
  import { live } from '../api/live.svelte';
  import { Resource } from '../api/resource.svelte';
  import { children, describe } from '../api/tree';
  import type { Context, Reading } from '../api/types';
  import { display } from '../format/values';
  import { useSites } from '../state/overview.svelte';
  import { hasProfile } from './layout';

  let { context }: { context: Context } = $props();

  const sites = useSites();
  const variable = (name: string, of = context) => of.variables.find((v) => v.name === name);
  const setting = (name: string) => String(context.settings.find((s) => s.name === name)?.value ?? '');

  /** The path of the first part whose class is chassis. A stream reads them all in one request. */
  const chassisOf = (parts: string[], signal: AbortSignal) =>
    new Promise<string | undefined>((resolve) => {
      const end = (path?: string) => (unsubscribe(), resolve(path));
      const unsubscribe = live.subscribe(
        'watch',
        { address: parts.map((part) => `${part}:class`) },
        {
          event: (_, data) => end((data as { readings: Reading[] }).readings.find((r) => r.value === 'chassis')?.path),
          problem: () => end(),
        },
      );
      signal.addEventListener('abort', () => end(), { once: true });
    });

  /** Switches and routers name their model only in their list of parts. */
  const inventory = $derived(
    !variable('model')?.value && variable('bridge_ports') && variable('state')?.value !== 'starting'
      ? `${context.path}/modules`
      : '',
  );
  const chassis = new Resource(async (signal) => {
    if (!inventory) return '';
    const parts = (await children(inventory, {}, signal)).children.map((part) => part.path);
    const path = parts.length ? await chassisOf(parts, signal) : undefined;
    return path ? String(variable('model', await describe(path, signal))?.value ?? '').trim() : '';
  }, 60_000);

  const profiled = $derived(
    variable('profile_used')
      ? !/^(generic-(snmp|ip))?$/.test(String(variable('profile_used')?.value ?? ''))
      : hasProfile(context),
  );
  const model = $derived(
    String(variable('model')?.value || chassis.value || variable('platform')?.value || '') ||
      (profiled ? context.description : ''),
  );
  /** A URL may hold a password or a key, which does not belong in a heading. */
  const address = $derived(
    (setting('address') || setting('url') || setting('endpoint') || setting('host')).replace(
      /(?<=\/\/)[^/]*@|\?.*/g,
      '',
    ),
  );
  const consumed = $derived(
    ['kafka', 'nats'].includes(context.kind)
      ? ['topic', 'stream', 'subject', 'group'].filter(setting).map((name) => `${name} ${setting(name)}`)
      : [],
  );
  /** An agent can be restarted without its host. An uptime that is not current is left out. */
  const uptime = $derived([variable('system_uptime'), variable('uptime')].find((v) => v?.quality === 'good'));
  const facts = $derived(
    [
      sites.title(sites.of(context.path)),
      model,
      address,
      ...consumed,
      uptime && `up ${display(uptime.value, uptime.type, uptime.unit)}`,
    ].filter(Boolean),
  );

  const SEPARATOR = '\u00a0· '; // a line breaks only after the dot
</script>

<p class="soft identity">
  {#each facts as fact, i (i)}{#if i}<span aria-hidden="true">{SEPARATOR}</span>{/if}<bdi>{fact}</bdi>{/each}
</p>

<style>
  p {
    overflow-wrap: anywhere;
  }
  span {
    margin-inline: 2px;
    color: var(--text-3);
  }
</style>
