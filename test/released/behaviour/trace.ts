/** What a user sees of a gateway during a story. It is read only through the released methods. */
import type { Gateway } from "../../../host/exports/gateway.ts";
import type { Clock } from "../../../host/io/seams.ts";
import { shortFormOf } from "../../../host/model/metric-names.ts";
import { START_MS } from "./cast.ts";

export interface TraceEntry {
  /** An action is a command that changes its device. One that repeats the present value does nothing. */
  readonly kind: "action" | "alert" | "answer";
  /** It is empty for an alert that names no device. */
  readonly device: string;
  /** For example "command", "CONDITION rule-1", "history of power" or "desired". */
  readonly subject: string;
  /** For example "ON", "opens as warning", "closes" or a value. */
  readonly what: string;
  /** The time since the story began. */
  readonly atMs: number;
}

export type Trace = readonly TraceEntry[];

const POINTS_MAX = 10_000;
/** A reading that nobody has acknowledged may be lost if it came this shortly before the gateway's power failed. */
const UNSYNCED_MS = 15_000;

export class Recorder {
  readonly entries: TraceEntry[] = [];
  readonly #clock: Clock;
  readonly #cutsMs: number[] = [];
  #open = new Map<string, { device: string; subject: string; severity: string }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(kind: TraceEntry["kind"], device: string, subject: string, what: string): void {
    this.entries.push({ kind, device, subject, what, atMs: Math.round(this.#clock.monotonicMs()) });
  }

  notePowerCut(): void {
    this.#cutsMs.push(this.#clock.monotonicMs());
  }

  /** An alert counts once for each of its devices, so that it does not matter how a version groups them. */
  lookAtAlerts(gateway: Gateway): void {
    const before = this.#open;
    this.#open = new Map();
    for (const { id, code, severity, clearedMs, devices = [] } of gateway.alerts()) {
      if (clearedMs !== undefined) continue;
      const subject = [
        code,
        ...(/\b(rule|automation|computed|interlock|output)-\d/.exec(id)?.slice(0, 1) ?? []),
      ].join(" ");
      for (const device of devices.length > 0 ? devices : [""])
        this.#open.set(`${device} ${subject}`, { device, subject, severity });
    }
    for (const [key, { device, subject }] of before)
      if (!this.#open.has(key)) this.add("alert", device, subject, "closes");
    for (const [key, { device, subject, severity }] of this.#open) {
      const was = before.get(key)?.severity;
      if (was !== severity) this.add("alert", device, subject, `${was ? "becomes" : "opens as"} ${severity}`);
    }
  }

  /** Records the answers about each device's state, shadow and history. */
  ask(gateway: Gateway): void {
    for (const { id, state, metrics } of gateway.devices()) {
      this.add("answer", id, "state", state);
      const shadow = gateway.shadow(id);
      for (const part of ["desired", "reported", "delta"] as const)
        this.add("answer", id, part, JSON.stringify(Object.entries(shadow[part]).sort()));
      for (const { name } of metrics) this.#askHistory(gateway, id, name);
    }
  }

  #askHistory(gateway: Gateway, device: string, metric: string): void {
    const range = { fromMs: 0, toMs: this.#clock.wallMs(), limit: POINTS_MAX };
    for (const { timeMs, value } of gateway.history({ device, metric, resolution: "raw", ...range })) {
      const atMs = timeMs - START_MS;
      if (this.#cutsMs.some((cutMs) => atMs <= cutMs && atMs > cutMs - UNSYNCED_MS)) continue;
      const what = Number.isFinite(value) ? String(Number(value.toPrecision(6))) : "unknown";
      this.entries.push({ kind: "answer", device, subject: `history of ${shortFormOf(metric)}`, what, atMs });
    }
  }
}
