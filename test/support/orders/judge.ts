/**
 * Judges a story by the floor, the relay and the phone. It knows nothing of the gateway's inside. What the gateway
 * has seen follows from whether a device was connected when it spoke.
 */
import type { Notification } from "../../../host/model/alerts/settings.ts";

export const TELL_MS = 120_000;
/** A load that the gateway can reach must have stopped this long after its sensor's death, whoever has been told. */
const DEAD_MS = 300_000;
/** A report has arrived after this time. */
const ARRIVAL_MS = 1000;
/** A gateway has asked a device that has been connected for this long. */
const ASKED_MS = 10_000;
/** A board debounces its button. */
const PRESS_MS = 100;
/** A board restores its output within this time, and has not connected yet. */
const BOOT_MS = 100;

export type FailureKind =
  | "starts on a wet floor"
  | "starts against a stop"
  | "runs on a wet floor untold"
  | "runs against a stop untold"
  | "stays off untold"
  | "runs on a dead sensor"
  | "starts against its sensor"
  | "runs against its sensor"
  | "stays unlocked"
  | "leak untold"
  | "wet floor resolved"
  | "readings lost"
  | "readings doubled"
  | "run fails";

type Alert = Notification["alert"];

/** What can be seen from outside at one moment. */
export interface Scene {
  readonly isSensorConnected: boolean;
  readonly isLoadConnected: boolean;
  /** The sensor has lost its power, and its last will has said so to whoever listened. */
  readonly isSensorDead?: boolean;
  /** Nobody keeps the gateway from running. */
  readonly isGatewayUp: boolean;
  /** A program is down, or the disk is full. */
  readonly isTroubled: boolean;
}

export class Judge {
  /** The first failure of each kind, with its explanation. */
  readonly failures = new Map<FailureKind, string>();
  /** The codes of the notifications that were sent while there was nothing to do. */
  readonly needless: string[] = [];
  isWet = false;
  readonly #nowMs: () => number;
  readonly #onFailure: (text: string) => void;
  /** The alerts that the phone shows as open. */
  readonly #phone = new Map<string, Alert>();
  /** Since when each wrong has lasted without the phone showing it. */
  readonly #untoldSince = new Map<FailureKind, number>();
  #isOn = true;
  #isWanted = true;
  #isTroubled = false;
  #hazard: "unseen" | "sent" | "seen" = "unseen";
  #floorMs = 0;
  #pressMs = Number.NEGATIVE_INFINITY;
  #cutMs = Number.NEGATIVE_INFINITY;
  #loadAwayMs = Number.NEGATIVE_INFINITY;
  /** When the gateway last had every chance to know the relay's state. */
  #loadKnownMs: number;
  /** The stop and a power cut fell into one gap, so that the relay shows only the power cut. */
  #isStopHidden = false;
  /** The load has run on the wet floor until its power was cut, so no word of the gateway had reached it. */
  #wasUnreached = false;
  #poweredMs = Number.NEGATIVE_INFINITY;

  /** At first the floor is dry, and the load runs because a person wants that. */
  constructor(nowMs: () => number, onFailure: (text: string) => void) {
    this.#nowMs = nowMs;
    this.#onFailure = onFailure;
    this.#loadKnownMs = nowMs();
  }

  /** Something is wrong, and the gateway still has time to put it right or to tell somebody. */
  get isWaiting(): boolean {
    return [...this.#untoldSince.keys()].some((kind) => !this.failures.has(kind));
  }

  floorChanged(isWet: boolean, isSensorConnected: boolean): void {
    this.isWet = isWet;
    this.#floorMs = this.#nowMs();
    if (isSensorConnected) this.#hazard = isWet ? "sent" : "unseen";
  }

  /** A person who finds the load running wants to stop it, and the other way round. */
  pressed(): void {
    this.#isWanted = !this.#isOn;
    this.#pressMs = this.#nowMs();
    this.#isStopHidden = this.#cutMs > this.#loadKnownMs;
  }

  loadLostPower(): void {
    this.#cutMs = this.#nowMs();
    this.#loadAwayMs = this.#cutMs;
    this.#wasUnreached = this.#isOn && this.#isLeakSeen;
    if (this.#pressMs > this.#loadKnownMs) this.#isStopHidden = true;
  }

  loadGotPower(): void {
    this.#poweredMs = this.#nowMs();
  }

  relayChanged(isOn: boolean): void {
    const isStart = isOn && !this.#isOn && this.#nowMs() - this.#pressMs > PRESS_MS;
    this.#isOn = isOn;
    const isResumed = this.#wasUnreached && this.#nowMs() - this.#poweredMs <= BOOT_MS;
    if (isStart && this.#isLeakSeen && !isResumed) this.fail("starts on a wet floor");
    if (isStart && !this.#isWanted && !this.#isStopHidden) this.fail("starts against a stop");
  }

  notified({ status, alert }: Notification): void {
    const isOver = status === "resolved" || alert.endedMs !== undefined;
    const isNew = !isOver && !this.#phone.has(alert.id);
    if (isOver) this.#phone.delete(alert.id);
    else this.#phone.set(alert.id, alert);
    if (!isLeakAlarm(alert)) {
      if (isNew && !this.#isTroubled && this.#wrongOutput === undefined) this.needless.push(alert.code);
    } else if (isOver) {
      // The end of an earlier leak may cross the report of a new one.
      if (this.#isLeakSeen && this.#nowMs() - this.#floorMs >= ARRIVAL_MS) this.fail("wet floor resolved");
    } else if (this.isWet && alert.raisedMs >= this.#floorMs) this.#hazard = "seen";
  }

  /** Must be called every second. */
  look({ isSensorConnected, isLoadConnected, isSensorDead, isGatewayUp, isTroubled }: Scene): void {
    const nowMs = this.#nowMs();
    this.#isTroubled = isTroubled;
    if (!isLoadConnected) this.#loadAwayMs = nowMs;
    else if (nowMs - this.#loadAwayMs >= ASKED_MS) this.#loadKnownMs = nowMs;
    if (!this.isWet && isSensorConnected) this.#hazard = "unseen";
    if (this.#hazard === "sent" && nowMs - this.#floorMs >= ARRIVAL_MS)
      this.#hazard = isSensorConnected ? "seen" : "unseen";
    const untold = isGatewayUp ? this.#listUntold() : [];
    if (isSensorDead && isLoadConnected && this.#isOn) untold.push("runs on a dead sensor");
    for (const kind of this.#untoldSince.keys()) if (!untold.includes(kind)) this.#untoldSince.delete(kind);
    for (const kind of untold) {
      const sinceMs = this.#untoldSince.get(kind) ?? nowMs;
      this.#untoldSince.set(kind, sinceMs);
      if (nowMs - sinceMs >= (kind === "runs on a dead sensor" ? DEAD_MS : TELL_MS)) this.fail(kind);
    }
  }

  fail(kind: FailureKind, detail?: string): void {
    if (this.failures.has(kind)) return;
    const shown = [...this.#phone.values()].map(({ code }) => code).join(", ") || "nothing";
    this.failures.set(kind, detail ?? `the phone shows ${shown}`);
    this.#onFailure(`${kind}: ${this.failures.get(kind)}`);
  }

  get #isLeakSeen(): boolean {
    return this.isWet && this.#hazard === "seen";
  }

  get #wrongOutput(): FailureKind | undefined {
    if (!this.#isOn) return this.#isWanted && !this.isWet ? "stays off untold" : undefined;
    if (this.isWet) return "runs on a wet floor untold";
    return this.#isWanted ? undefined : "runs against a stop untold";
  }

  #listUntold(): FailureKind[] {
    const wrong = this.#wrongOutput;
    if (wrong === undefined && !this.#isLeakSeen) return [];
    const shown = [...this.#phone.values()];
    const telling = wrong === "runs on a wet floor untold" ? shown.filter(doubtsInterlock) : shown;
    return [
      ...(wrong === undefined || telling.some(isAboutLoad) ? [] : [wrong]),
      ...(this.#isLeakSeen && !shown.some(isLeakAlarm) ? (["leak untold"] as const) : []),
    ];
  }
}

function isLeakAlarm({ code, rule }: Alert): boolean {
  return code === "WATER_LEAK" || (code === "STATE" && rule === "leak");
}

/** Whoever reads only of a leak, or of a decision about the load, still trusts the interlock to stop the load. */
function doubtsInterlock(alert: Alert): boolean {
  return !isLeakAlarm(alert) && alert.code !== "OUTPUT_OVERRULED" && alert.code !== "OUTPUT_UNCERTAIN";
}

/** It names the load, its sensor or its interlock, or says that their broker or bridge is away. */
function isAboutLoad({ code, message, devices = [] }: Alert): boolean {
  if (code === "BROKER_UNREACHABLE" || devices.includes("zigbee2mqtt-bridge")) return true;
  return /pump|floor|flood/.test([message, ...devices].join());
}
