<!-- Changes what raises an alert, from wherever the alert is shown. -->
<script lang="ts">
  import { call } from '../../api/tree';
  import type { Alert } from '../../api/types';
  import { base } from '../../format/paths';
  import { caption } from '../../format/words';
  import { useCheckNodes, type CheckNode } from '../../state/checks.svelte';
  import { labelOf } from '../../state/labels.svelte';
  import { loadDialog, openDialog, toast, toastFailure } from '../../state/overlays.svelte';
  import { useSites } from '../../state/overview.svelte';
  import { route } from '../../state/route.svelte';
  import { session } from '../../state/session.svelte';
  import Confirm from '../../ui/Confirm.svelte';
  import Icon from '../../ui/Icon.svelte';
  import Menu, { type MenuItem } from '../../ui/Menu.svelte';
  import { isBuiltIn } from '../alerts/builtIn';
  import { subjectOf } from '../alerts/names';
  import { mayOverride } from './accept';
  import { checkAt, DEVICE_DOWN } from './checks';
  import { definitionOf, leaveOut } from './definition';

  let { alert, compact = false }: { alert: Alert; compact?: boolean } = $props();

  const nodes = useCheckNodes();
  const sites = useSites();

  async function override(node: CheckNode, name: string) {
    const check = await checkAt(node, alert.path, name, alert.variable);
    if (!check) throw new Error('Its check is not known until the device answers');
    loadDialog(import('./OverrideDialog.svelte'), { check });
  }

  function stopWatching(node: CheckNode, check: string) {
    const { path } = alert;
    openDialog(Confirm, {
      title: `Stop watching ${subjectOf(alert)}?`,
      text: `The check “${caption(check)}” is switched off for it alone, and its alert ends. Its other checks go on. You can switch it on again on the device's Checks tab.`,
      submit: 'Stop watching',
      run: () =>
        call(`${node.path}:set`, { texts: { path, check, enabled: 'false' } }).then(() => toast('Switched off')),
    });
  }

  /** For a definition that a user has made. */
  function ownItems(): MenuItem[] {
    const about = alert;
    const load = () => definitionOf(about, sites.of(about.definition)?.path ?? '/');
    const change = async () =>
      loadDialog(import('./OwnLimitDialog.svelte'), { alert: about, definition: await load() });
    const stop = () =>
      openDialog(Confirm, {
        title: `Stop watching ${subjectOf(about)}?`,
        text: `The definition “${labelOf(about.definition)}” no longer watches this variable, and the alert ends.`,
        submit: 'Stop watching',
        run: async () => leaveOut(await load(), about.variable),
      });
    return [
      { label: 'Change its limit or delay…', icon: 'edit', run: () => change().catch(toastFailure) },
      { label: 'Stop watching this part…', icon: 'silent', run: stop },
    ];
  }

  const items = $derived.by((): MenuItem[] => {
    const { path, definition, labels } = alert;
    const node = nodes.at(path).find((one) => mayOverride(one, path));
    const check = labels?.check;
    if (node && base(definition) === DEVICE_DOWN) {
      const run = () => loadDialog(import('./DownDelayDialog.svelte'), { node, path, name: subjectOf(alert) });
      return [{ label: 'Give this device longer…', icon: 'shelve', run }];
    }
    if (node && check && alert.variable)
      return [
        { label: 'Change its limit or delay…', icon: 'edit', run: () => override(node, check).catch(toastFailure) },
        { label: 'Stop watching this part…', icon: 'silent', run: () => stopWatching(node, check) },
      ];
    if (!session.can(definition, 'configure')) return [];
    const isOwn = alert.variable && !isBuiltIn({ kind: 'alert', path: definition }, undefined);
    const open = () => route.go(route.panel({ context: definition, tab: 'settings' }));
    return [...(isOwn ? ownItems() : []), { label: 'Open its definition', icon: 'alerts', run: open }];
  });
</script>

{#if items.length}
  <Menu label="Adjust…" trigger={compact ? 'button compact quiet' : 'button'} {items}>
    <Icon name="edit" size={compact ? 13 : undefined} />{compact ? '' : 'Adjust…'}
  </Menu>
{/if}
