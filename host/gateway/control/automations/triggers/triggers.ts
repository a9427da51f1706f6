/** The armed triggers of a site. */

import type { Dispose } from "../../../../io/seams.ts";
import type { Start } from "../../../../model/service/automations.ts";
import type { Applied } from "../../../data/state/apply-message.ts";
import type { Sources } from "../../expressions/sources.ts";
import type { Moment } from "../../site-time.ts";
import { EventTrigger, StartTrigger } from "./event.ts";
import { ScheduleTrigger } from "./schedule.ts";
import { isSchedule, triggersOf } from "./settings.ts";
import { LOOK_BACK_MS_MAX, slotsFor, type Trigger, type Triggered } from "./trigger.ts";
import { ChangeTrigger, ConditionTrigger } from "./values.ts";

/** Triggers rest for this long after a start or an outage of the broker, which delivers old messages then. */
export const REST_MS = 5000;
/** A batch may have been stored this long before a rest began. */
const MARGIN_MS = 1000;

export class Triggers {
  readonly #sources: Sources;
  readonly #runners: ReadonlyMap<string, Triggered>;
  /** The triggers that watch the events or the presence of each device. */
  readonly #ofDevices = new Map<string, Set<Trigger>>();
  /** With this edition of the time, some triggers could not find the data that nobody had looked at. */
  #blindEdition: number | undefined;
  #rest: { readonly since: Moment; readonly stop: Dispose } | undefined;

  constructor(sources: Sources, runners: ReadonlyMap<string, Triggered>) {
    this.#sources = sources;
    this.#runners = runners;
  }

  get isResting(): boolean {
    return this.#rest !== undefined;
  }

  /**
   * Gives a runner the triggers of its present settings, or none. They first look at the next tick(). Nobody has
   * looked at the data since `fromMs`, and a trigger that is new, was edited or was paused counts from `armedMs`.
   */
  arm(runner: Triggered, fromMs: number, armedMs: number): void {
    const { automation } = runner;
    const { time } = this.#sources;
    this.#disarm(runner);
    if (automation === undefined) return;
    const before = runner.slots;
    const slots = slotsFor(automation, before, armedMs, time);
    if (slots.length !== before.length || slots.some((one, at) => one !== before[at])) runner.tell(slots);
    runner.triggers = triggersOf(automation).map(
      (start, at) => new (kindOf(start))(runner, automation, at, fromMs),
    );
    if (!time.hasDate) this.#blindEdition = -1;
    else if (runner.triggers.some((one) => one.isOutageUnknown)) this.#blindEdition ??= time.edition;
    for (const armed of runner.triggers) {
      const { device } = armed.options;
      armed.isResting = this.isResting;
      if (armed.settings.event ?? armed.settings.goes)
        this.#ofDevices.set(device, (this.#ofDevices.get(device) ?? new Set()).add(armed));
    }
  }

  /** Takes the news that a device has gone offline or online. */
  presence(device: string): void {
    this.#sources.watchers.look(this.#ofDevices.get(device));
  }

  applied(applied: readonly Applied[]): void {
    for (const one of this.#ofDevices.size > 0 ? applied : [])
      if (one.type === "event")
        for (const armed of this.#ofDevices.get(one.row.id) ?? [])
          if (armed instanceof EventTrigger) armed.stored(one);
  }

  tick(): void {
    const { watchers, time, host } = this.#sources;
    watchers.lookInSlices([...this.#runners.values()].flatMap(({ triggers }) => triggers));
    if ((this.#blindEdition ?? time.edition) !== time.edition && time.hasDate && !this.isResting)
      this.#armAgain(host.clock.wallMs() - LOOK_BACK_MS_MAX);
  }

  /** Stops all triggers for a while. Afterwards they look at what has been stored in the meantime. */
  rest(): void {
    const { host, time } = this.#sources;
    const since = this.#rest?.since ?? time.at(host.clock.wallMs() - MARGIN_MS);
    const resume = (): void => this.#armAgain(Math.floor(since.wallMs()));
    this.#rest?.stop();
    this.#rest = { since, stop: host.clock.alarm(REST_MS, resume, { background: true }) };
    for (const { triggers } of this.#runners.values()) for (const armed of triggers) armed.isResting = true;
  }

  close(): void {
    this.#rest?.stop();
    for (const runner of this.#runners.values()) this.#disarm(runner);
  }

  #armAgain(fromMs: number): void {
    this.#rest = undefined;
    this.#blindEdition = undefined;
    for (const runner of this.#runners.values()) this.arm(runner, fromMs, fromMs);
    this.tick();
  }

  #disarm(runner: Triggered): void {
    for (const armed of runner.triggers) {
      this.#sources.watchers.close(armed);
      this.#ofDevices.get(armed.options.device)?.delete(armed);
    }
    runner.triggers = [];
  }
}

function kindOf(start: Start): new (...given: ConstructorParameters<typeof Trigger>) => Trigger {
  if (start.gateway !== undefined) return StartTrigger;
  if (isSchedule(start)) return ScheduleTrigger;
  if (start.when !== undefined) return ConditionTrigger;
  return start.event === undefined ? ChangeTrigger : EventTrigger;
}
