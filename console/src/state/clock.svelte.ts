/** The node's time. Ages are computed from it, so a workstation's wrong clock does not distort them. */
class Clock {
  /** Ticks once a second. */
  now = $state(Date.now());
  #offset = 0;

  constructor() {
    setInterval(() => (this.now = this.read()), 1000);
  }

  /** The time now, without subscribing to the ticks. */
  read(): number {
    return Date.now() + this.#offset;
  }

  align(nodeTime: number): void {
    const offset = nodeTime - Date.now();
    this.#offset = Math.abs(offset) > 2000 ? offset : 0; // less is the network's delay
    this.now = this.read();
  }
}

export const clock = new Clock();
