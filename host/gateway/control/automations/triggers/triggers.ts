/** The armed triggers of a site. It decides when each of them looks at the data. */

import type { Dispose } from "../../../../io/seams.ts";
import { reportError } from "../../../../model/ports.ts";
import { passedMs } from "../../../../model/wall-clock.ts";
import type { Applied } from "../../../data/state/apply-message.ts";
import type { TakeStep } from "../../../data/time/gateway-time.ts";
import type { Formula } from "../../expressions/formula.ts";
import type { Sources } from "../../expressions/sources.ts";
import { type Arming, armTriggers } from "./armed-trigger.ts";
import { eventKey } from "./event.ts";
import { triggersOf } from "./settings.ts";
import type { Trigger, Triggered } from "./trigger.ts";

/**
 * Triggers rest for this long after a start, a step of a clock or an outage of the broker. In that time a
 * site corrects a wrong clock, and a broker delivers the old messages that it has kept.
 */
export const REST_MS = 5000;
/** A batch may have been stored this long before a rest began. */
const MARGIN_MS = 1000;
const TICK_MS = 10_000;
/** Devices are served after this many triggers. */
const SLICE = 200;
/** If more events come during a rest, their times must tell which of the stored ones are new. */
const REST_EVENTS_MAX = 10_000;

interface Rest {
  /** It is by passedMs(). */
  readonly sinceMs: number;
  readonly stepMs: number | undefined;
  /** The events since the rest began. It is undefined unless the triggers have seen all earlier ones. */
  events: Set<string> | undefined;
  readonly waiting: Arming["waiting"];
  readonly stop: Dispose;
}

interface Armed {
  readonly trigger: Trigger;
  readonly device: string;
  /** The alarm for its next look, and that alarm's monotonic time. */
  alarm?: { readonly stop: Dispose; readonly atMs: number } | undefined;
}

export class Triggers {
  readonly #sources: Sources;
  readonly #runners: () => Iterable<Triggered>;
  readonly #armed = new Map<Triggered, readonly Armed[]>();
  /** The triggers that watch the events or the presence of each device. */
  readonly #ofDevices = new Map<string, Set<Armed>>();
  readonly #due = new Set<Armed>();
  readonly #takeStep: TakeStep;
  #rest: Rest | undefined;
  #stopSlice: Dispose | undefined;

  constructor(sources: Sources, runners: () => Iterable<Triggered>) {
    this.#sources = sources;
    this.#runners = runners;
    this.#takeStep = sources.host.time.follow();
  }

  get isResting(): boolean {
    return this.#rest !== undefined;
  }

  formulasOf(runner: Triggered): readonly Formula[] {
    return this.#armed.get(runner)?.flatMap(({ trigger }) => trigger.formulas) ?? [];
  }

  /** Gives a runner the triggers of its present settings, or none. */
  arm(runner: Triggered, arming: Arming): void {
    this.#disarm(runner);
    if (runner.automation === undefined || this.#rest !== undefined) return;
    const all: Armed[] = [];
    const triggers = armTriggers(runner, runner.automation, arming, this.#sources, (at) => {
      const armed = all[at];
      // A formula with very many sources is evaluated only at its alarm.
      if (armed && (armed.alarm === undefined || armed.trigger.formulas[0]?.stepMs === 1))
        this.#due.add(armed);
    });
    this.#armed.set(runner, all);
    for (const [at, { device = runner.device, event, goes }] of triggersOf(runner.automation).entries()) {
      const armed = { trigger: triggers[at] as Trigger, device };
      all.push(armed);
      this.#due.add(armed);
      if (event ?? goes) this.#ofDevices.set(device, (this.#ofDevices.get(device) ?? new Set()).add(armed));
    }
  }

  /** Takes the news that a device has gone offline or online. */
  presence(device: string): void {
    const all = this.#ofDevices.get(device);
    if (all === undefined) return;
    for (const armed of all) this.#due.add(armed);
    this.look();
  }

  applied(applied: readonly Applied[]): void {
    if (this.#ofDevices.size > 0 || this.#rest !== undefined)
      for (const one of applied) {
        if (one.type !== "event") continue;
        if (this.#isSteady())
          for (const { trigger } of this.#ofDevices.get(one.row.id) ?? []) trigger.event?.(one);
        const rest = this.#rest;
        if (rest?.events && rest.events.add(eventKey(one.row.id, one)).size > REST_EVENTS_MAX)
          rest.events = undefined;
      }
    this.look();
  }

  tick(): void {
    for (const all of this.#armed.values()) for (const armed of all) this.#due.add(armed);
    this.look();
  }

  look(): void {
    if (!this.#isSteady() || this.#due.size === 0 || this.#stopSlice !== undefined) return;
    const { clock, monitor } = this.#sources.host;
    let budget = SLICE;
    for (const armed of this.#due) {
      if (budget-- === 0) {
        this.#stopSlice = clock.alarm(0, () => this.#nextSlice(), { background: true });
        return;
      }
      this.#due.delete(armed);
      try {
        this.#lookAgain(armed, armed.trigger.look());
      } catch (error) {
        reportError(monitor, "automations", error);
      }
    }
  }

  /** Disarms all triggers for a while. Afterwards they look at what has been stored in the meantime. */
  rest(stepMs?: number): void {
    const [{ clock }, before] = [this.#sources.host, this.#rest];
    const hasSeenAll = this.#armed.size > 0 && this.#stopSlice === undefined;
    const waiting = [...this.#armed.values()].flat().flatMap(({ trigger }) => trigger.waitingCondition ?? []);
    this.close();
    this.#rest = {
      waiting: hasSeenAll ? new Set(waiting) : before?.waiting,
      events: hasSeenAll ? new Set() : before?.events,
      sinceMs: before?.sinceMs ?? passedMs(clock) - MARGIN_MS,
      stepMs: stepMs === undefined ? before?.stepMs : stepMs + (before?.stepMs ?? 0),
      stop: clock.alarm(REST_MS, () => this.#resume(), { background: true }),
    };
  }

  close(): void {
    this.#rest?.stop();
    this.#stopSlice?.();
    this.#stopSlice = undefined;
    for (const runner of this.#armed.keys()) this.#disarm(runner);
  }

  #resume(): void {
    const [{ clock }, rest] = [this.#sources.host, this.#rest];
    if (rest === undefined || !this.#isSteady()) return;
    this.#rest = undefined;
    const fromMs = Math.floor(clock.wallMs() - (passedMs(clock) - rest.sinceMs));
    const { stepMs, events: newEvents, waiting } = rest;
    for (const runner of this.#runners()) {
      this.arm(runner, { fromMs, armedMs: fromMs, stepMs, newEvents, waiting });
      if (runner.record.run ?? runner.record.lastStartMs) runner.touch();
    }
    this.look();
  }

  /** Begins a rest and returns false if a clock has been set. */
  #isSteady(): boolean {
    const { stepMs, hasMoved } = this.#takeStep();
    if (stepMs === 0 && !hasMoved) return true;
    this.#sources.host.appender.noticeStep();
    this.#sources.followClock();
    this.rest(stepMs);
    return false;
  }

  #nextSlice(): void {
    this.#stopSlice = undefined;
    this.look();
  }

  #lookAgain(armed: Armed, inMs: number): void {
    if (inMs > TICK_MS) return;
    const { clock } = this.#sources.host;
    const atMs = clock.monotonicMs() + inMs;
    if (armed.alarm !== undefined && armed.alarm.atMs <= atMs) return;
    armed.alarm?.stop();
    const ring = (): void => {
      armed.alarm = undefined;
      this.#due.add(armed);
      this.look();
    };
    armed.alarm = { atMs, stop: clock.alarm(Math.max(inMs, 1), ring, { background: true }) };
  }

  #disarm(runner: Triggered): void {
    for (const armed of this.#armed.get(runner) ?? []) {
      armed.alarm?.stop();
      for (const formula of armed.trigger.formulas) formula.close();
      this.#due.delete(armed);
      this.#ofDevices.get(armed.device)?.delete(armed);
    }
    this.#armed.delete(runner);
  }
}
