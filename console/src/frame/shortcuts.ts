import { openDialog, overlays } from '../state/overlays.svelte';
import { route } from '../state/route.svelte';
import Palette from './Palette.svelte';
import { VIEWS } from './views';

let pressedG = 0;

const first = (selector: string) => document.querySelector<HTMLElement>(`main ${selector}`);

/** The keys that work in every view. It runs in the capture phase, so G A goes before a list's A. */
export function onShortcut(event: KeyboardEvent): void {
  if (overlays.dialogs.length || document.querySelector(':popover-open')) return;
  if (handle(event)) {
    event.preventDefault();
    event.stopPropagation();
  }
}

function handle({ key, ctrlKey, metaKey, altKey, target, timeStamp }: KeyboardEvent): boolean {
  const element = target as HTMLElement;
  if (key === 'k' && (ctrlKey || metaKey)) return done(() => openDialog(Palette, {}));
  if (ctrlKey || metaKey || altKey) return false;
  if (element.matches('input:not([type=checkbox]), textarea, select')) {
    return key === 'Escape' && element.ariaExpanded !== 'true' && done(() => element.blur());
  }

  const view = pressedG && timeStamp - pressedG < 1500 && VIEWS.find((v) => v.key === key);
  pressedG = key === 'g' ? timeStamp : 0;
  const { alert, context, event, wall } = route.params;
  if (view) return done(() => route.go(route.to(view.id)));
  if (key === '/')
    return done(() => (first('[data-search]') ? first('[data-search]')?.focus() : openDialog(Palette, {})));
  const hasPanel = alert || context || event;
  if (key === 'Escape' && hasPanel) return done(() => route.go(route.panel()));
  if (key === 'Escape' && wall) return done(() => route.go(route.with({ wall: undefined })));

  const list = first('[data-list]');
  if ((key === 'j' || key === 'k') && list && !element.closest('[data-list]')) {
    list.focus();
    return done(() => list.dispatchEvent(new KeyboardEvent('keydown', { key, bubbles: true })));
  }
  return false;
}

function done(action: () => unknown): true {
  action();
  return true;
}
