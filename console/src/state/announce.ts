// Desktop notifications for new alerts.
import type { Alert } from '../api/types';
import { isAbnormal, toneOf } from '../format/tones';
import { capital, plural } from '../format/words';
import { toastFailure } from './overlays.svelte';
import { preferences } from './preferences.svelte';
import { route } from './route.svelte';

/** Announces new alerts, given most urgent first. A flood is one notification. */
export function announce(raised: Alert[]): void {
  const [first, ...others] = raised.filter((alert) => isAbnormal(toneOf(alert.severity)));
  if (!first) return;
  if (!preferences.notifications || document.hasFocus() || globalThis.Notification?.permission !== 'granted') return;
  const more = others.length ? `\nand ${plural(others.length, 'more alert')}` : '';
  try {
    new Notification(`${capital(first.severity)} at ${first.node}`, {
      body: first.message + more,
      tag: first.id,
    }).onclick = () => {
      focus();
      route.go(route.to('alerts', { alert: first.id }));
    };
  } catch {
    // Phones allow notifications from service workers only.
  }
}

export async function toggleNotifications(): Promise<void> {
  if (preferences.notifications) preferences.notifications = false;
  else if ((await globalThis.Notification?.requestPermission()) === 'granted') preferences.notifications = true;
  else toastFailure('The browser does not allow notifications from this page. Allow them in its site settings.');
}
