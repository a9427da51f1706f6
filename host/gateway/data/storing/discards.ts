/**
 * Reports readings that were received and not stored, because they are beyond a limit or cannot be read. Many
 * senders cannot be told: MQTT 3.1.1 has no negative acknowledgement, and QoS 0 has none at all. So each such
 * device gets an alert that names it, the count and the reason.
 */

import { every } from "../../../io/every.ts";
import type { Clock, Dispose } from "../../../io/seams.ts";
import type { ErrorMonitor } from "../errors/error-monitor.ts";

/** Further senders share one alert. */
const SENDERS_MAX = 32;
const OTHERS = "other senders";
/** An alert ends when nothing of its sender was discarded for this long. */
export const DISCARD_ALERT_MS = 3_600_000;
/**
 * A plugin that keeps failing gets an alert of its own, which lists its discards. They wait for that alert,
 * and end with it.
 */
const OF_PLUGIN = { waitMs: 180_000, alertMs: 300_000 };
const OF_GATEWAY = { waitMs: 0, alertMs: DISCARD_ALERT_MS };
const TICK_MS = 1_000;

export interface Discard {
  /** The device, or the topic of a message that could not be traced to one, or words for where it came from. */
  readonly sender: { readonly device: string } | { readonly topic: string } | { readonly name: string };
  readonly count: number;
  readonly unit: "reading" | "message";
  /** Whole sentences that name the cause and the remedy. */
  readonly reason: string;
  /** The plugin that failed to decode the message, as "plugin NAME". */
  readonly plugin?: string | undefined;
}

interface Tally {
  readonly name: string;
  readonly device: string | undefined;
  readonly plugin: string | undefined;
  readonly firstMs: number;
  readonly counts: { reading: number; message: number };
  reason: string;
  lastMs: number;
}

export class Discards {
  readonly #clock: Clock;
  readonly #monitor: Pick<ErrorMonitor, "raise" | "clear">;
  readonly #tallies = new Map<string, Tally>();
  #stop: Dispose | undefined;

  constructor(clock: Clock, monitor: Pick<ErrorMonitor, "raise" | "clear">) {
    this.#clock = clock;
    this.#monitor = monitor;
  }

  add({ sender, count, unit, reason, plugin }: Discard): void {
    const own = nameOf(sender);
    const idOf = (name: string): string => `discarded ${plugin === undefined ? "" : `by ${plugin} `}${name}`;
    const name = this.#tallies.has(idOf(own)) || this.#tallies.size < SENDERS_MAX ? own : OTHERS;
    const device = "device" in sender && name === own ? sender.device : undefined;
    const tally = this.#tallies.get(idOf(name)) ?? {
      name,
      device,
      plugin,
      firstMs: this.#clock.monotonicMs(),
      counts: { reading: 0, message: 0 },
      reason,
      lastMs: 0,
    };
    tally.counts[unit] += count;
    tally.reason = name === own ? reason : `The last came from ${own}. ${reason}`;
    tally.lastMs = this.#clock.monotonicMs();
    this.#tallies.set(idOf(name), tally);
    this.#stop ??= every(TICK_MS, this.#clock, () => this.#tick());
  }

  close(): void {
    this.#stop?.();
  }

  #tick(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [id, { name, device, plugin, counts, reason, firstMs, lastMs }] of this.#tallies) {
      const times = plugin === undefined ? OF_GATEWAY : OF_PLUGIN;
      if (nowMs - firstMs < times.waitMs) continue;
      if (nowMs - lastMs > times.alertMs) {
        this.#tallies.delete(id);
        this.#monitor.clear(id);
        continue;
      }
      const amounts = Object.entries(counts)
        .filter(([, count]) => count > 0)
        .map(([unit, count]) => `${count} ${unit}${count === 1 ? "" : "s"}`);
      const message = `The gateway discarded ${amounts.join(" and ")} from ${name}. ${reason}`;
      this.#monitor.raise(id, {
        code: "READINGS_DISCARDED",
        message,
        causedBy: plugin,
        ...(device && { device }),
      });
    }
  }
}

function nameOf(sender: Discard["sender"]): string {
  if ("topic" in sender) return `the topic ${JSON.stringify(sender.topic.slice(0, 80))}`;
  return "device" in sender ? sender.device : sender.name;
}
