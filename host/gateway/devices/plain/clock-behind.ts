/**
 * Tells a device whose clock has fallen back from one that uploads old messages. Both send live messages that
 * are older than their earlier ones. Only with the wrong clock does the age stay the same while time passes.
 */

import { BELIEVED_FROM_MS } from "../../../model/wall-clock.ts";
import type { ProxyHost } from "../links/proxy-port.ts";
import { CLOCK_SLACK_MS } from "./message-time.ts";

/** The age must stay the same over this many messages and this much time. */
const EVIDENCE = { messages: 3, spanMs: 2500 };
/** Ages count as the same within this, because times are often in whole seconds. */
const JITTER_MS = 1500;

export class ClockBehind {
  readonly #device: string;
  readonly #monitor: ProxyHost["monitor"];
  #run: { readonly ageMs: number; readonly firstMs: number; messages: number } | undefined;

  constructor(device: string, monitor: ProxyHost["monitor"]) {
    this.#device = device;
    this.#monitor = monitor;
  }

  /** Takes a live message that seems outdated, and returns whether it tells the present all the same. */
  isPresent(statedMs: number, arrivedMs: number, changesState: boolean): boolean {
    const ageMs = arrivedMs - statedMs;
    if (this.#run === undefined || Math.abs(ageMs - this.#run.ageMs) > JITTER_MS)
      this.#run = { ageMs, firstMs: arrivedMs, messages: 0 };
    this.#run.messages += 1;
    const isPresent =
      ageMs > CLOCK_SLACK_MS &&
      this.#run.messages >= EVIDENCE.messages &&
      arrivedMs - this.#run.firstMs >= EVIDENCE.spanMs;
    if (!isPresent && !changesState) this.end();
    else
      this.#monitor.raise(`clock-behind ${this.#device}`, {
        code: "CLOCK_DRIFT",
        device: this.#device,
        message:
          `The clock of ${this.#device} seems to be behind, so a change of its states may be missed. ` +
          "Its live messages are dated before what it has already reported.",
        advice: "Check the device's states on the spot, and set its clock.",
      });
    return isPresent;
  }

  end(): void {
    this.#monitor.clear(`clock-behind ${this.#device}`);
  }
}

/**
 * Orders the times of a device that names no time zone, as Tasmota does. Such a time cannot date a message, but one
 * that is earlier than the last shows a late message, or a clock that was set back, as at the end of summer time.
 */
export class ZonelessOrder {
  #newestMs = 0;
  /** The last message that was behind. */
  #behind: { readonly statedMs: number; readonly ageMs: number } | undefined;

  /** Takes the time of a live message. The clock has stepped if it runs on from the message before. */
  isOvertaken(statedMs: number, arrivedMs: number): boolean {
    if (statedMs < BELIEVED_FROM_MS.device) return false;
    const [before, ageMs] = [this.#behind, arrivedMs - statedMs];
    const hasStepped =
      before !== undefined && statedMs > before.statedMs && Math.abs(ageMs - before.ageMs) <= JITTER_MS;
    this.#behind = statedMs >= this.#newestMs || hasStepped ? undefined : { statedMs, ageMs };
    if (this.#behind === undefined) this.#newestMs = statedMs;
    return this.#behind !== undefined;
  }
}
