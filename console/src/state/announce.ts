// Sound and desktop notifications for new alerts.
import type { Alert } from '../api/types';
import { isAbnormal, toneOf } from '../format/tones';
import { capital, plural } from '../format/words';
import { toastFailure } from './overlays.svelte';
import { preferences } from './preferences.svelte';
import { route } from './route.svelte';

let audio: AudioContext | undefined;

function beep(times: number): void {
  audio ??= new AudioContext();
  void audio.resume();
  for (let i = 0; i < times; i++) {
    const start = audio.currentTime + i * 0.25;
    const [note, volume] = [new OscillatorNode(audio, { frequency: 880 }), new GainNode(audio)];
    volume.gain.setValueAtTime(0.25, start).exponentialRampToValueAtTime(0.001, start + 0.2);
    note.connect(volume).connect(audio.destination);
    note.start(start);
    note.stop(start + 0.2);
  }
}

/** Announces new alerts, given most urgent first. A flood is one sound and one notification. */
export function announce(raised: Alert[]): void {
  const [first, ...others] = raised.filter((alert) => isAbnormal(toneOf(alert.severity)));
  if (!first) return;
  if (preferences.sound) beep(first.severity === 'critical' ? 3 : 1);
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

export function toggleSound(): void {
  preferences.sound = !preferences.sound;
  if (preferences.sound) beep(1);
}

export async function toggleNotifications(): Promise<void> {
  if (preferences.notifications) preferences.notifications = false;
  else if ((await globalThis.Notification?.requestPermission()) === 'granted') preferences.notifications = true;
  else toastFailure('The browser does not allow notifications from this page. Allow them in its site settings.');
}
