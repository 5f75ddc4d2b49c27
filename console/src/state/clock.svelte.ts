/** The node's time. Ages are computed from it, so a workstation's wrong clock does not distort them. */
class Clock {
  /** Ticks once a second. */
  now = $state(Date.now());
  #offset = 0;
  /** The node's time at which the monotonic clock was zero. */
  #origin = Date.now() - performance.now();

  constructor() {
    setInterval(() => (this.now = this.read()), 1000);
  }

  /** The time now, without subscribing to the ticks. */
  read(): number {
    // The computer's clock can be set back, and the monotonic one may stop while the computer sleeps.
    return Math.max(Date.now() + this.#offset, Math.floor(this.#origin + performance.now()));
  }

  align(nodeTime: number): void {
    const offset = nodeTime - Date.now();
    this.#offset = Math.abs(offset) > 2000 ? offset : 0; // less is the network's delay
    this.#origin = Date.now() + this.#offset - performance.now();
    this.now = this.read();
  }
}

export const clock = new Clock();
