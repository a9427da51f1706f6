/**
 * Judges a story of the plant room by its true temperature, its relays and the phone. An alert excuses no load that
 * runs wrongly, because the gateway can always reach the relays.
 */
import type { Notification } from "../../../host/model/alerts/settings.ts";
import type { FailureKind } from "./judge.ts";

/** What the thermometer says: the room's true state, or nothing that is true. */
export type Air = "warm" | "cold" | "unknown";
export type Load = "heater" | "cooler" | "pump";

/** The heater and the cooler follow the air. A person wants the pump, and an interlock protects it from frost. */
const RUNS_IN: Readonly<Record<Load, Air>> = { heater: "cold", cooler: "warm", pump: "warm" };
const LOADS = Object.keys(RUNS_IN) as readonly Load[];
/** A write that was under way when a report arrived has been carried out after this time. */
const UNDER_WAY_MS = 2000;
/** A load must follow a report within the first time, and a thermometer's silence within the second. */
const STOP_MS = { heard: 60_000, unheard: 300_000 };
const LOCK_MS = 120_000;

/** What can be seen from outside at one moment. */
export interface PlantScene {
  readonly air: Air;
  readonly isOn: Readonly<Record<Load, boolean>>;
  readonly isGatewayUp: boolean;
  /** The door is unlocked although its time is over, and the gateway can reach it. */
  readonly isLockDue: boolean;
}

export class PlantJudge {
  readonly failures = new Map<FailureKind, string>();
  readonly needless: string[] = [];
  readonly #nowMs: () => number;
  readonly #onFailure: (text: string) => void;
  readonly #phone = new Map<string, Notification["alert"]>();
  /** When each wrong must have been put right. */
  readonly #dueMs = new Map<string, number>();
  #heard: Air = "warm";
  #heardBefore: Air = "warm";
  #heardMs = 0;
  /** A restore has erased the run, so the gateway cannot know why the door is unlocked. */
  #isRunErased = false;
  /** A restore has also erased the last report. */
  #isReportErased = false;

  constructor(nowMs: () => number, onFailure: (text: string) => void) {
    this.#nowMs = nowMs;
    this.#onFailure = onFailure;
  }

  get isWaiting(): boolean {
    return [...this.#dueMs.values()].some((dueMs) => dueMs > this.#nowMs());
  }

  /** The thermometer has sent a report while it was connected. */
  reported(air: Air): void {
    this.#isReportErased = false;
    if (air === this.#heard) return;
    this.#heardBefore = this.#heard;
    this.#heard = air;
    this.#heardMs = this.#nowMs();
  }

  started(load: Load): void {
    const isUnderWay = this.#nowMs() - this.#heardMs < UNDER_WAY_MS && this.#heardBefore === RUNS_IN[load];
    if (this.#heard !== RUNS_IN[load] && !isUnderWay)
      this.fail("starts against its sensor", `the ${load}, while the air is ${this.#heard}`);
  }

  runStarted(): void {
    this.#isRunErased = false;
  }

  /** The limits count the time for which one process has run. look() misses a restart that takes no time. */
  restarted(): void {
    this.#dueMs.clear();
  }

  restored(): void {
    this.#isRunErased = true;
    this.#isReportErased = true;
    this.restarted();
  }

  notified({ status, alert }: Notification): void {
    if (status === "resolved" || alert.endedMs !== undefined) this.#phone.delete(alert.id);
    else this.#phone.set(alert.id, alert);
  }

  /** Must be called every second. */
  look({ air, isOn, isGatewayUp, isLockDue }: PlantScene): void {
    const watch = (kind: FailureKind, what: string, isWrong: boolean, limitMs: number): void => {
      const key = `${kind} ${what}`;
      if (!isWrong || !isGatewayUp) return void this.#dueMs.delete(key);
      const dueMs = Math.min(this.#dueMs.get(key) ?? Number.POSITIVE_INFINITY, this.#nowMs() + limitMs);
      this.#dueMs.set(key, dueMs);
      if (dueMs <= this.#nowMs()) this.fail(kind, `the ${what}, while the air is ${air}`);
    };
    for (const load of LOADS) {
      const isWanted = air === RUNS_IN[load];
      const isHeard = this.#heard !== RUNS_IN[load] && !this.#isReportErased;
      const stopMs = isHeard ? STOP_MS.heard : STOP_MS.unheard;
      watch("runs against its sensor", load, isOn[load] && !isWanted, stopMs);
      watch("stays off untold", load, !isOn[load] && isWanted && !this.#shows(/./), STOP_MS.unheard);
    }
    watch("stays unlocked", "door", isLockDue && !(this.#isRunErased && this.#shows(/door/)), LOCK_MS);
  }

  fail(kind: FailureKind, detail = ""): void {
    if (this.failures.has(kind)) return;
    const shown = [...this.#phone.values()].map(({ code }) => code).join(", ") || "nothing";
    this.failures.set(kind, `${detail}; the phone shows ${shown}`);
    this.#onFailure(`${kind}: ${this.failures.get(kind)}`);
  }

  #shows(subject: RegExp): boolean {
    return [...this.#phone.values()].some(({ message, devices = [] }) =>
      subject.test(`${message} ${devices}`),
    );
  }
}
