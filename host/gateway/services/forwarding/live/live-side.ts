/**
 * What overtakes the stored messages on the uplink, in this order: responses, alerts, the site's health, the
 * status of devices, and the comparison with a fleet server. None of it is journaled, because a new forwarder
 * sends the whole present again.
 */

import { HEARTBEAT_MS } from "../../../../../protocols/uplink.ts";
import { nameOfZone } from "../../../../core/time-zone.ts";
import { guarded } from "../../../../io/boundary.ts";
import { every } from "../../../../io/every.ts";
import type { Dispose, Hold, LiveMessage } from "../../../../io/seams.ts";
import { keyOf } from "../../../../model/alerts/records.ts";
import type { AlertView } from "../../../../model/service/alerts.ts";
import type { Applied } from "../../../data/state/apply-message.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import { VERB_PATTERN } from "../../bridge/responses.ts";
import type { BatchOptions } from "../batch.ts";
import { FleetComparison } from "../comparison/comparison.ts";
import { KINDS, type Kind } from "../config.ts";
import { FRAME_BYTES, type UplinkFormat } from "../format.ts";
import type { Forwarder } from "../forwarder.ts";
import type { UplinkMessage } from "../forwarder-message.ts";
import type { LiveSide } from "../forwarding.ts";
import { alertMessage, deviceStatus, siteHealth } from "../status-messages.ts";
import { Confirmations } from "./confirmations.ts";
import { Lane, type LaneOptions } from "./lane.ts";
import { type RequestOptions, UplinkRequests } from "./requests.ts";
import { ResponseQueue } from "./response-queue.ts";

const LOOK_MS = 500;
/** When the number of devices changes, the next heartbeat follows the last one this soon. */
const NEW_DEVICES_MS = 5000;
/** With more of the log waiting, the stored readings are too old to serve as current values. */
const BEHIND_BYTES = 256 * 1024;
/** A *round* sends the status of every device with new values. The backlog gets most of the time. */
const ROUND_PAUSE = { leastMs: 10_000, timesRound: 4 };
/** It keeps a response from holding up the line, and is below the limits that brokers do not state. */
const PACKET_BYTES_MAX = 128 * 1024;
/** These change a device's status in a way that no stored message reports. */
const DESCRIBING: ReadonlySet<Applied["type"]> = new Set(["hello", "edited", "desired"]);

export interface LiveOptions extends Omit<RequestOptions, "role"> {
  readonly format: UplinkFormat;
  readonly batch: BatchOptions | undefined;
  /** Without it, all kinds are sent as far as the broker accepts them. */
  readonly kinds: readonly Kind[] | undefined;
  readonly role: RequestOptions["role"] | undefined;
  /** Set if a fleet server confirms each publish on this topic. */
  readonly confirm?:
    | { readonly topic: string; readonly digestOf: (payload: Uint8Array) => string }
    | undefined;
}

export class UplinkLive implements LiveSide {
  readonly filters: readonly string[];
  readonly hold: Hold | undefined;
  readonly #confirmations: Confirmations | undefined;
  readonly #host: GatewayHost;
  readonly #options: LiveOptions;
  readonly #requests: UplinkRequests | undefined;
  readonly #responses: ResponseQueue;
  readonly #lanes: Readonly<Record<"alerts" | "health" | "status", Lane>>;
  readonly #sending: readonly Lane[];
  /** The devices with values that are newer than their last status. */
  readonly #outdated = new Set<string>();
  /** What the broker does not let through, by the kind of traffic. */
  readonly #problems = new Map<string, string>();
  #alerts: readonly AlertView[] = [];
  #alertsByKey = new Map<string, AlertView>();
  #round = { beganMs: 0, endedMs: 0, isRunning: false };
  /** The alerts whose figures have changed. A fleet server gets them with the next heartbeat. */
  readonly #reworded = new Set<string>();
  #rules: readonly object[] = [];
  #devicesTold = 0;
  #heartbeatMs = 0;
  /** The limit of the present connection, or of the last one. */
  #packetBytesMax = Number.POSITIVE_INFINITY;
  #forwarder: Forwarder | undefined;
  #comparison: FleetComparison | undefined;
  #stop: Dispose | undefined;

  constructor(host: GatewayHost, options: LiveOptions) {
    const { format, role, batch, confirm, kinds = KINDS } = options;
    const { clock } = host;
    this.#host = host;
    this.#options = options;
    this.filters = [role && format.requests.filter, confirm?.topic].filter((one) => one !== undefined);
    this.#confirmations = confirm && new Confirmations(clock, confirm.digestOf);
    this.hold = this.#confirmations?.hold;
    this.#requests = role && new UplinkRequests(host, { ...options, role });
    const outcomeOf =
      (what: string): LaneOptions["onOutcome"] =>
      (topic, refusal) =>
        this.#report(what, refusal && `it refuses ${what} on ${topic} (${refusal})`);
    this.#responses = new ResponseQueue({
      clock,
      hasOneResponse: format.requests.hasOneResponse,
      payloadBytesMax: () => this.#roomWithin(PACKET_BYTES_MAX),
      onOutcome: outcomeOf("responses"),
    });
    const batchBytes = (): number | undefined => batch && this.#roomWithin(batch.bytes);
    const lane = (kind: Kind, messageOf: LaneOptions["messageOf"]): Lane =>
      new Lane({ clock, format, batchBytes, messageOf, onOutcome: outcomeOf(kind) });
    this.#lanes = {
      alerts: lane("alerts", (key) => {
        this.#reworded.delete(key);
        const alert = this.#alertsByKey.get(key);
        return alert && alertMessage(host, alert, confirm !== undefined);
      }),
      health: lane("health", () => this.#health()),
      status: lane("status", (device) => {
        this.#outdated.delete(device);
        return this.#isOnlyUplink || host.ownership.serves(device)
          ? deviceStatus(host, device, confirm !== undefined)
          : undefined;
      }),
    };
    this.#sending = Object.entries(this.#lanes).flatMap(([kind, one]) =>
      kinds.some((it) => it === kind) ? one : [],
    );
  }

  /**
   * A broker's access list may allow only the topic `telemetry`. Refused states
   * would then hold up the readings behind them. So states follow what becomes of the live messages.
   */
  get sendsStates(): boolean | undefined {
    const { kinds, batch } = this.#options;
    if (kinds !== undefined) return kinds.includes("states");
    if (batch !== undefined || this.#sending.some((lane) => lane.hasSucceeded)) return true;
    if (this.#sending.some((lane) => lane.isRefused)) return false;
    return this.#isReady && this.#speaksForSite ? undefined : true;
  }

  start(forwarder: Forwarder): void {
    const { format, batch, confirm, kinds = KINDS } = this.#options;
    this.#forwarder = forwarder;
    this.#rules = this.#host.queries.rules().rules;
    if (confirm !== undefined && batch !== undefined && this.#isOnlyUplink)
      this.#comparison = new FleetComparison({
        host: this.#host,
        forwarder,
        format,
        roomBytes: () => this.#roomWithin(batch.bytes),
        sends: (kind) => kinds.includes(kind),
      });
    this.#refresh();
    this.#stop = every(LOOK_MS, this.#host.clock, () => this.#look());
  }

  close(): void {
    this.#stop?.();
    this.#comparison?.close();
    this.#forwarder = undefined;
    this.#host.monitor.clear("forward live");
  }

  applied(applied: readonly Applied[]): void {
    this.#comparison?.applied(applied);
    for (const { type, row } of applied)
      if (
        DESCRIBING.has(type) ||
        (type === "outputs" && Object.keys(row.desired.entries).length > 0) ||
        (this.#options.confirm && (type === "model" || type === "firmware"))
      )
        this.#lanes.status.add(row.id);
      else if (type === "readings" || type === "reported") this.#outdated.add(row.id);
  }

  presence(device: string): void {
    if (this.#host.row(device) !== undefined) this.#lanes.status.add(device);
  }

  connected(): void {
    this.#confirmations?.expire();
    if (!this.#isReady) return;
    for (const lane of this.#sending) lane.reset();
    this.#lookAtAlerts();
    // The broker may have lost what it acknowledged last.
    for (const key of this.#alertsByKey.keys()) if (this.#isRecent(key)) this.#lanes.alerts.add(key);
    this.#lanes.health.add("");
    this.#beginRound(0);
  }

  next(): LiveMessage | undefined {
    if (!this.#isReady) return undefined;
    let message = this.#responses.next();
    for (const lane of this.#sending) message ??= this.#held(lane.next());
    if (this.#round.isRunning && this.#lanes.status.isEmpty)
      this.#round = { ...this.#round, endedMs: this.#host.clock.monotonicMs(), isRunning: false };
    return message ?? this.#held(this.#comparison?.next());
  }

  subscribed(problem: string | undefined): void {
    this.#report(
      "requests",
      problem && `the subscription to ${this.filters.join(" and ")} fails, because ${problem}`,
    );
  }

  /** Whatever a message causes, it fails only itself. */
  received(topic: string, payload: Uint8Array): void {
    guarded(() => this.#take(topic, payload), {
      reports: this.#host.monitor,
      component: "forwarder",
      senderOf: () => `${this.#options.target} on "${topic.slice(0, 80)}"`,
    })();
  }

  async #take(topic: string, payload: Uint8Array): Promise<void> {
    const confirmation = topic === this.#options.confirm?.topic && this.#confirmations?.received(payload);
    if (confirmation) {
      this.#comparison?.confirmed(confirmation);
      if (confirmation.refresh === true) this.#refresh();
    }
    const { requests } = this.#options.format;
    const request = requests.read(topic, payload);
    if (request === undefined || !this.#isReady || !this.#speaksForSite) return;
    // The verb becomes a part of the response's topic, which the broker might refuse.
    if (!requests.hasOneResponse && !VERB_PATTERN.test(request.verb)) return;
    await this.#requests?.handle(request.verb, request.payload, (response) => {
      this.#responses.add(request, response);
      this.#forwarder?.link.wake?.();
    });
  }

  get #isReady(): boolean {
    return this.#forwarder !== undefined;
  }

  /** Gateways that share a site without replicating their logs have an uplink each. */
  get #isOnlyUplink(): boolean {
    return this.#host.copies !== undefined || !this.#host.ownership.isShared;
  }

  get #speaksForSite(): boolean {
    return this.#isOnlyUplink || this.#host.ownership.isSpokesman;
  }

  #refresh(): void {
    for (const device of this.#host.projection.rows.keys()) this.#lanes.status.add(device);
    for (const key of this.#alertsByKey.keys()) this.#lanes.alerts.add(key);
    this.#lanes.health.add("");
  }

  #held(message: LiveMessage | undefined): LiveMessage | undefined {
    const { hold } = this;
    if (message === undefined || hold === undefined) return message;
    const { payload, done } = message;
    return { ...message, done: (outcome) => (outcome === "accepted" ? hold(payload, done) : done(outcome)) };
  }

  #look(): void {
    const { connected = false, backlogBytes = 0 } = this.#forwarder?.info() ?? {};
    if (!connected) return;
    this.#lookAtAlerts();
    if (this.#options.confirm) this.#lookAtRules();
    const earlyMs = this.#host.projection.rows.size === this.#devicesTold ? 0 : HEARTBEAT_MS - NEW_DEVICES_MS;
    if (this.#host.clock.monotonicMs() >= this.#heartbeatMs - earlyMs) this.#lanes.health.add("");
    if (backlogBytes > BEHIND_BYTES) this.#beginRound(ROUND_PAUSE.leastMs);
    this.#comparison?.look();
    this.#forwarder?.wake();
    this.#forwarder?.link.wake?.();
  }

  /** A device's status has the limits that the rules give its metrics. */
  #lookAtRules(): void {
    const [before, { rules }] = [this.#rules, this.#host.queries.rules()];
    this.#rules = rules;
    if (rules !== before && JSON.stringify(rules) !== JSON.stringify(before)) this.#refresh();
  }

  #lookAtAlerts(): void {
    const alerts = this.#host.queries.alerts();
    if (alerts === this.#alerts || !this.#speaksForSite) return;
    const before = this.#alertsByKey;
    this.#alerts = alerts;
    this.#alertsByKey = new Map(alerts.map((alert) => [keyOf(alert), alert]));
    for (const key of before.keys()) if (!this.#alertsByKey.has(key)) this.#lanes.alerts.forget(key);
    for (const [key, alert] of this.#alertsByKey) {
      const { message, endedMs } = before.get(key) ?? alert;
      if (this.#options.confirm && message !== alert.message) this.#reworded.add(key);
      if (this.#options.confirm && endedMs !== alert.endedMs) this.#lanes.alerts.add(key);
      if (gistOf(alert) === gistOf(before.get(key))) continue;
      this.#lanes.alerts.add(key);
      this.#lanes.health.add("");
    }
  }

  /** Returns whether an alert is open, or ended shortly before the last heartbeat or since. */
  #isRecent(key: string): boolean {
    const { clock } = this.#host;
    const ageMs = clock.wallMs() - (this.#alertsByKey.get(key)?.clearedMs ?? clock.wallMs());
    return clock.monotonicMs() - ageMs >= this.#heartbeatMs - 3 * HEARTBEAT_MS;
  }

  #beginRound(leastPauseMs: number): void {
    const nowMs = this.#host.clock.monotonicMs();
    const { beganMs, endedMs, isRunning } = this.#round;
    const pauseMs = Math.min((endedMs - beganMs) * ROUND_PAUSE.timesRound, 10 * HEARTBEAT_MS);
    if (isRunning || nowMs < endedMs + Math.max(leastPauseMs, pauseMs)) return;
    this.#round = { beganMs: nowMs, endedMs: nowMs, isRunning: true };
    for (const device of this.#outdated) this.#lanes.status.add(device);
  }

  #health(): UplinkMessage | undefined {
    this.#devicesTold = this.#host.projection.rows.size;
    this.#heartbeatMs = this.#host.clock.monotonicMs() + HEARTBEAT_MS - LOOK_MS;
    for (const key of this.#reworded) this.#lanes.alerts.add(key);
    this.#reworded.clear();
    if (!this.#speaksForSite) return undefined;
    const { backlogBytes = 0, delivery } = this.#forwarder?.info() ?? {};
    const hasFailed = this.#problems.has("requests") || this.#problems.has("responses");
    return siteHealth(this.#host, {
      ...(this.#comparison && {
        compares: true,
        log: this.#host.log.id.toString(36),
        position: this.#comparison.position,
      }),
      ...(this.#options.confirm && {
        timeZone: nameOfZone(this.#host.timeZone),
        rules: this.#host.queries.rules().fleet,
        watchedSeverity: this.#host.queries.watchedSeverity(),
        generation: this.#host.queries.fleetGeneration(),
      }),
      backlogBytes,
      delivery,
      requests: hasFailed ? "failed" : (this.#options.role ?? "off"),
    });
  }

  #roomWithin(packetBytes: number): number {
    this.#packetBytesMax = this.#forwarder?.link.terms?.()?.packetBytesMax ?? this.#packetBytesMax;
    return Math.min(packetBytes, this.#packetBytesMax) - FRAME_BYTES;
  }

  #report(what: string, problem: string | undefined): void {
    const { monitor } = this.#host;
    if (!this.#isReady || (problem !== undefined) === this.#problems.has(what)) return;
    if (problem === undefined) this.#problems.delete(what);
    else this.#problems.set(what, problem);
    if (this.#problems.size === 0) return monitor.clear("forward live");
    const states =
      this.#options.kinds === undefined && this.sendsStates === false
        ? " Changes of states are not forwarded meanwhile."
        : "";
    const message = `${this.#options.target} does not let everything through: ${[...this.#problems.values()].join("; ")}.${states}`;
    monitor.raise("forward live", {
      code: "FORWARD_BLOCKED",
      message,
      advice: "Allow those topics at that broker, or turn them off with forward.kinds and forward.requests.",
    });
  }
}

/** An alert's text has figures that change all the time, so only these fields make it go out again. */
function gistOf(alert: AlertView | undefined): string {
  const { code, state, severity, clearedMs, deviceCount, isEffect, acknowledgedUntilMs } = alert ?? {};
  return [code, state, severity, clearedMs, deviceCount, isEffect, acknowledgedUntilMs].join();
}
