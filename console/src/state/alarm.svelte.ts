// Decides what sounds: alerts that nobody has acknowledged, a lost connection and an ended session.
import { live } from '../api/live.svelte';
import { alerts } from './alerts.svelte';
import { preferences } from './preferences.svelte';
import { session } from './session.svelte';
import { type Signal, speaker } from './speaker.svelte';

/** Seconds before a lost connection or session sounds: enough to reconnect once, or to finish signing out. */
const GRACE = 2;

class Alarm {
  #lost = $derived(session.ended ? 'session' : live.lostSince ? 'connection' : undefined);
  /** Silencing applies only to the current loss of connection or session. */
  #silencedLoss = $state<string>();

  /** What sounds now. A lost connection or session takes priority, because it hides new alerts. */
  signal = $derived.by((): Signal | undefined => {
    if (!preferences.sound) return undefined;
    if (this.#lost && this.#lost !== this.#silencedLoss) return 'lost';
    return (['critical', 'error', 'warning'] as const).find((severity) =>
      alerts.unsilenced.some((alert) => alert.severity === severity),
    );
  });

  /** Plays the signal for as long as the calling component lives. */
  start(): void {
    $effect(() => {
      if (preferences.sound) speaker.open();
    });
    $effect(() => {
      if (!this.#lost) this.#silencedLoss = undefined;
    });
    $effect(() => this.signal && speaker.play(this.signal, { loop: true, delay: this.signal === 'lost' ? GRACE : 0 }));
  }

  /** Stops the sound in this tab until something new happens. It acknowledges nothing. */
  silence(): void {
    this.#silencedLoss = this.#lost;
    alerts.silence();
  }
}

export const alarm = new Alarm();

export function toggleSound(): void {
  preferences.sound = !preferences.sound;
  if (preferences.sound && !alarm.signal) speaker.play('warning');
}
