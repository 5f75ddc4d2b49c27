// Plays the alarm signals, and knows whether the browser lets it.

/** Each signal is its notes in Hz, and the seconds after which it repeats. */
const SIGNALS = {
  lost: { notes: [660, 550, 440, 330], every: 5 },
  critical: { notes: [988, 988, 988], every: 2 },
  error: { notes: [784, 784], every: 5 },
  warning: { notes: [587], every: 10 },
};
export type Signal = keyof typeof SIGNALS;

const RATE = 22_050;
const NOTE = RATE / 5;
/** An audio context that is allowed also starts suspended, for less than this many milliseconds. */
const STARTUP = 1000;

function render(signal: Signal): AudioBuffer {
  const { notes, every } = SIGNALS[signal];
  const buffer = new AudioBuffer({ length: every * RATE, sampleRate: RATE });
  notes.forEach((hertz, n) => {
    const sample = (i: number) => 0.3 * Math.exp((-5 * i) / NOTE) * Math.sin((2 * Math.PI * hertz * i) / RATE);
    buffer.getChannelData(0).set(
      Float32Array.from({ length: NOTE }, (_, i) => sample(i)),
      (n * RATE) / 4,
    );
  });
  return buffer;
}

class Speaker {
  /** Browsers play nothing until the user has clicked on the page or pressed a key. */
  blocked = $state(false);
  #audio: AudioContext | undefined;

  /** Starts audio, and tries again at each click or key. */
  open(): AudioContext {
    if (this.#audio) return this.#audio;
    const audio = (this.#audio = new AudioContext());
    const check = (audio.onstatechange = () => void (this.blocked = audio.state !== 'running'));
    setTimeout(check, STARTUP);
    for (const gesture of ['click', 'keydown']) addEventListener(gesture, () => void audio.resume(), true);
    return audio;
  }

  /**
   * Plays a signal after `delay` seconds, and returns a function that stops it. It repeats as an audio
   * loop, because browsers slow down the timers of a hidden tab.
   */
  play(signal: Signal, { loop = false, delay = 0 } = {}): () => void {
    const audio = this.open();
    const source = new AudioBufferSourceNode(audio, { buffer: render(signal), loop });
    source.connect(audio.destination);
    source.start(audio.currentTime + delay);
    return () => source.stop();
  }
}

export const speaker = new Speaker();
