/**
 * How long a device has been up, at least. Commands are timed by it, not by wall clocks: those are set, and a
 * device that was told the time late is behind.
 *
 * What a device says of its uptime was true when it said so; on the way it has only become older. So of all
 * that it said, what puts its boot earliest is nearest to the truth, and never beyond it. As in Cristian's
 * "Probabilistic clock synchronization" (1989), with one way instead of two.
 */

/**
 * Of the time since: how much slower a device's crystal may be than our clock, which NTP slews by half of
 * that.
 */
const DRIFT = 0.001;

export class DeviceUptime {
  #us = 0;
  #heardMs = 0;

  /** A hello was made at this uptime; what was known of its boot, or of the one before, counts no more. */
  begin(uptimeUs: number, nowMs: number): void {
    this.#us = uptimeUs;
    this.#heardMs = nowMs;
  }

  /** Something of the same boot was made at this uptime. */
  hear(uptimeUs: number, nowMs: number): void {
    if (uptimeUs > this.atLeastUs(nowMs)) this.begin(uptimeUs, nowMs);
  }

  /** By the clock that never goes back. */
  atLeastUs(nowMs: number): number {
    return Math.floor(this.#us + (nowMs - this.#heardMs) * 1000 * (1 - DRIFT));
  }
}
