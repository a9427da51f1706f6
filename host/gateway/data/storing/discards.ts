/**
 * Reports readings that were received and not stored, because they are beyond a limit or cannot be read. Many
 * senders cannot be told: MQTT 3.1.1 has no negative acknowledgement, and QoS 0 has none at all. So each such
 * device gets an alert that names it, the count and the reason. What a board has dropped itself (state/board-drops.ts)
 * gets an alert of its own, which also names the period.
 */

import { nameOfZone, zoneOffsetMs } from "../../../core/time-zone.ts";
import { every } from "../../../io/every.ts";
import type { Clock, Dispose } from "../../../io/seams.ts";
import type { Discard, Period } from "../discard.ts";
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
/** An alert names its amounts in this order. */
const UNITS: readonly Discard["unit"][] = ["reading", "message", "change", "recording", "damaged record"];
const TICK_MS = 1_000;
const MINUTE_MS = 60_000;

type Amount = Pick<Discard, "count" | "unit"> & { readonly state: string | undefined };

interface Tally {
  readonly name: string;
  readonly device: string | undefined;
  readonly plugin: string | undefined;
  readonly firstMs: number;
  /** The amounts by their unit and state. */
  readonly counts: Map<string, Amount>;
  period?: Period;
  /** The last reason for each unit. */
  readonly reasons: Map<Discard["unit"], string>;
  lastMs: number;
}

export class Discards {
  readonly #clock: Clock;
  readonly #monitor: Pick<ErrorMonitor, "raise" | "clear">;
  readonly #timeZone: string | undefined;
  readonly #tallies = new Map<string, Tally>();
  #stop: Dispose | undefined;

  constructor(clock: Clock, monitor: Pick<ErrorMonitor, "raise" | "clear">, timeZone?: string) {
    this.#timeZone = timeZone;
    this.#clock = clock;
    this.#monitor = monitor;
  }

  add({ sender, count, unit, state, reason, plugin, period }: Discard): void {
    const own = nameOf(sender);
    const kind = period ? "dropped by" : plugin === undefined ? "discarded" : `discarded by ${plugin}`;
    const idOf = (name: string): string => `${kind} ${name}`;
    const name = this.#tallies.has(idOf(own)) || this.#tallies.size < SENDERS_MAX ? own : OTHERS;
    const device = "device" in sender && name === own ? sender.device : undefined;
    const tally: Tally = this.#tallies.get(idOf(name)) ?? {
      name,
      device,
      plugin,
      firstMs: this.#clock.monotonicMs(),
      counts: new Map(),
      reasons: new Map(),
      lastMs: 0,
    };
    const key = `${unit} ${state}`;
    tally.counts.set(key, { count: count + (tally.counts.get(key)?.count ?? 0), unit, state });
    if (name !== own) tally.reasons.clear();
    tally.reasons.set(unit, name === own ? reason : `The last came from ${own}. ${reason}`);
    if (period) tally.period = joined(tally.period ?? period, period);
    tally.lastMs = this.#clock.monotonicMs();
    this.#tallies.set(idOf(name), tally);
    this.#stop ??= every(TICK_MS, this.#clock, () => this.#tick());
  }

  close(): void {
    this.#stop?.();
  }

  #tick(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [id, { name, device, plugin, counts, period, reasons, firstMs, lastMs }] of this.#tallies) {
      const times = plugin === undefined ? OF_GATEWAY : OF_PLUGIN;
      if (nowMs - firstMs < times.waitMs) continue;
      if (nowMs - lastMs > times.alertMs) {
        this.#tallies.delete(id);
        this.#monitor.clear(id);
        continue;
      }
      const amounts = [...counts.values()]
        .filter(({ count }) => count > 0)
        .sort((a, b) => UNITS.indexOf(a.unit) - UNITS.indexOf(b.unit))
        .map(amountText);
      const reason = [...new Set(UNITS.flatMap((unit) => reasons.get(unit) ?? []))].join(" ");
      const message = period
        ? `${name} has dropped ${amounts.join(" and ")} ${periodText(period, this.#timeZone)}. ${reason}`
        : `The gateway discarded ${amounts.join(" and ")} from ${name}. ${reason}`;
      this.#monitor.raise(id, {
        code: "READINGS_DISCARDED",
        message,
        causedBy: plugin,
        ...(device && { device }),
      });
    }
  }
}

function amountText({ count, unit, state }: Amount): string {
  const amount = `${count} ${unit}${count === 1 ? "" : "s"}`;
  return state === undefined ? amount : `at least ${amount} of the state ${JSON.stringify(state)}`;
}

function joined(a: Period, b: Period): Period {
  const toMs = Math.max(a.toMs, b.toMs);
  return a.fromMs === undefined || b.fromMs === undefined
    ? { toMs }
    : { fromMs: Math.min(a.fromMs, b.fromMs), toMs };
}

/** Widens the period to whole minutes. */
function periodText({ fromMs, toMs }: Period, zone: string | undefined): string {
  const local = (ms: number): string =>
    new Date(ms + zoneOffsetMs(zone, ms)).toISOString().slice(0, 16).replace("T", " ");
  const end = `${local(toMs + MINUTE_MS)} (${nameOfZone(zone)})`;
  return fromMs === undefined ? `from before ${end}` : `from ${local(fromMs)} to ${end}`;
}

function nameOf(sender: Discard["sender"]): string {
  if ("topic" in sender) return `the topic ${JSON.stringify(sender.topic.slice(0, 80))}`;
  return "device" in sender ? sender.device : sender.name;
}
