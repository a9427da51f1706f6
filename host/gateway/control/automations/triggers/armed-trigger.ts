/** Connects a runner to the triggers that its settings name, and keeps their memories usable. */

import { crc32 } from "../../../../../protocols/crc.ts";
import { finish } from "../../../../core/steps.ts";
import { type Automation, DEFAULTS, type Start } from "../../../../model/service/automations.ts";
import { isInFuture, isSetTime } from "../../../../model/wall-clock.ts";
import { compile } from "../../expressions/expression.ts";
import { Formula, type FormulaOptions } from "../../expressions/formula.ts";
import type { Sources } from "../../expressions/sources.ts";
import { DAY_SECONDS } from "../config.ts";
import { presentSeconds } from "../short-forms.ts";
import { ChangeTrigger } from "./change.ts";
import { ConditionTrigger } from "./condition.ts";
import { EventTrigger } from "./event.ts";
import { openStartTrigger } from "./gateway-start.ts";
import { ScheduleTrigger } from "./schedule.ts";
import { scopeOf, triggersOf } from "./settings.ts";
import type { Memory, Slot, Trigger, Triggered, TriggerParts } from "./trigger.ts";

export const LOOK_BACK_MS_MAX = 7 * 86_400_000;

export interface Arming {
  /** Nobody has looked at the data since this time. */
  readonly fromMs: number;
  /** A trigger that is new or was edited counts from this time. */
  readonly armedMs: number;
  /** It is set if stored times may have moved, and says how far this node's clock was set. */
  readonly stepMs?: number | undefined;
  /** A clock was set shortly before or since the last coordinator stopped. */
  readonly wasClockSet?: boolean;
  readonly newEvents?: TriggerParts["newEvents"];
  readonly waiting?: TriggerParts["waiting"];
}

/** Returns a trigger for each of the settings' triggers. `onChange` gets its position. */
export function armTriggers(
  runner: Triggered,
  settings: Automation,
  arming: Arming,
  sources: Sources,
  onChange: (at: number) => void,
): readonly Trigger[] {
  const { lateSeconds = DEFAULTS.lateSeconds, maxAgeSeconds } = settings;
  const { clock } = sources.host;
  const starts = triggersOf(settings);
  const versions = starts.map((start) => versionOf(start, settings.triggers && start.device));
  const before = runner.slots;
  const all = starts.map((start, at): TriggerParts & Slot => {
    const version = versions[at] as string;
    const { device = runner.device, forSeconds } = start;
    const options = { device, maxAgeSeconds };
    const same = before.find((one) => one.version === version);
    // The latch outlives an edit, so that changing a limit does not repeat the last run.
    const edited = versions.includes(before[at]?.version ?? "") ? undefined : before[at];
    const memory = same
      ? adjusted(same.memory, arming, clock.wallMs(), isSchedule(start))
      : {
          ...edited?.memory,
          ...(edited && hasEndedDuringPause(edited, start, sources, options) && { latch: undefined }),
          value: undefined,
          pending: undefined,
          armedMs: arming.armedMs,
          markMs: arming.armedMs,
        };
    const isAhead = same && arming.stepMs === undefined && isInFuture(same.memory.markMs, clock);
    const isUnwatched = same && (arming.wasClockSet || isAhead);
    const problem = (cause: string): void => runner.reportTrigger(cause);
    return {
      ...options,
      clockStep: isUnwatched ? "unwatched" : arming.stepMs === undefined ? undefined : "watched",
      sources,
      settings: start,
      idPrefix: device === runner.device ? "" : `${device}/`,
      lateMs: lateSeconds * 1000,
      version,
      memory,
      fromMs: arming.fromMs,
      newEvents: arming.newEvents,
      waiting: arming.waiting,
      forMs: () => {
        const seconds = presentSeconds(forSeconds, sources, options) ?? Number.POSITIVE_INFINITY;
        if (seconds > DAY_SECONDS)
          problem(`The duration ${forSeconds} is unknown or too long, so it counts as a day.`);
        return 1000 * Math.min(seconds, DAY_SECONDS);
      },
      problem,
      emit: (next, firing) => {
        if (firing === undefined && next === runner.slots[at]?.memory) return;
        runner.tell(
          runner.slots.with(at, { version, memory: next }),
          at,
          firing && { ...firing, device, scope: scopeOf(start, device, firing.details) },
        );
      },
      onChange: () => onChange(at),
    };
  });
  if (all.length !== before.length || all.some(({ memory }, at) => memory !== before[at]?.memory))
    runner.tell(all.map(({ version, memory }) => ({ version, memory })));
  return all.map((parts) => openTrigger(parts, runner));
}

function openTrigger(parts: TriggerParts, runner: Triggered): Trigger {
  if (parts.settings.gateway !== undefined) return openStartTrigger(parts, runner);
  if (isSchedule(parts.settings)) return new ScheduleTrigger(parts);
  if (parts.settings.when !== undefined) return new ConditionTrigger(parts);
  return parts.settings.event === undefined ? new ChangeTrigger(parts) : new EventTrigger(parts);
}

function isSchedule({ at, everyMinutes }: Start): boolean {
  return (at ?? everyMinutes) !== undefined;
}

/** A trigger of version 0.4.0 must keep its checksum, so newer keys count only if they are used. */
function versionOf(start: Start, device: string | undefined): string {
  const { when, forSeconds, event, equals, at, everyMinutes, days, change, from, to, goes } = start;
  const newer = (change ?? goes ?? device) ? [change, from, to, goes, device] : [];
  const keys = [when, forSeconds, event, equals, at, everyMinutes, days, ...newer];
  return crc32(new TextEncoder().encode(JSON.stringify(keys))).toString(36);
}

/** No trigger watches during a pause, so the history must tell whether the condition has been false. */
function hasEndedDuringPause(
  latest: Slot,
  { when }: Start,
  sources: Sources,
  options: FormulaOptions,
): boolean {
  const { latch, markMs } = latest.memory;
  if (latest.version !== "" || latch === undefined || when === undefined) return false;
  using formula = new Formula(sources, compile(when, "truth"), options);
  const nowMs = formula.presentMs();
  // What is too long to look through counts as ended, because a deaf automation is the greater danger.
  if (nowMs - markMs > LOOK_BACK_MS_MAX) return true;
  const { samples, isCut } = finish(formula.samples(Math.min(Math.ceil(markMs), nowMs), nowMs));
  return isCut || samples.some(({ value }) => value === false);
}

/** A memory from the future would hide every trigger until the clock has reached it. */
function adjusted(
  memory: Memory,
  { fromMs, armedMs, stepMs }: Arming,
  nowMs: number,
  isSchedule: boolean,
): Memory {
  if (isSchedule && !isSetTime(nowMs)) return memory;
  if (stepMs !== undefined && !isSchedule)
    return {
      ...memory,
      armedMs: memory.armedMs + Math.min(stepMs, 0),
      markMs: Math.min(memory.markMs + stepMs, fromMs),
    };
  return memory.markMs <= nowMs
    ? memory
    : { ...memory, armedMs: Math.min(memory.armedMs, armedMs - 1), markMs: armedMs };
}
