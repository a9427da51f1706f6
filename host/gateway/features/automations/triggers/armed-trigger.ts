/** Connects a runner to the trigger that its settings name, and keeps the trigger's memory usable. */
import { crc32 } from "../../../../../protocols/crc.ts";
import { isInFuture, isSetTime } from "../../../time/wall-clock.ts";
import { compile } from "../../expressions/expression.ts";
import { Formula } from "../../expressions/formula.ts";
import type { Sources } from "../../expressions/sources.ts";
import type { Runner } from "../runs/runner.ts";
import { type Automation, DEFAULTS } from "../types.ts";
import { ConditionTrigger } from "./condition.ts";
import { EventTrigger } from "./event.ts";
import { ScheduleTrigger } from "./schedule.ts";
import type { Memory, Trigger, TriggerParts } from "./trigger.ts";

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
}

export function armTrigger(
  runner: Runner,
  settings: Automation,
  arming: Arming,
  sources: Sources,
  onChange: () => void,
): Trigger {
  const {
    when,
    forSeconds,
    event,
    equals,
    at,
    everyMinutes,
    days,
    lateSeconds = DEFAULTS.lateSeconds,
  } = settings;
  const version = crc32(
    new TextEncoder().encode(JSON.stringify([when, forSeconds, event, equals, at, everyMinutes, days])),
  ).toString(36);
  const [known, isSchedule] = [runner.latest, (when ?? event) === undefined];
  // The latch outlives an edit, so that changing a limit does not repeat the last run.
  const memory =
    known.version === version
      ? adjusted(known.memory, arming, sources.host.clock.wallMs(), isSchedule)
      : {
          ...known.memory,
          ...(hasEndedDuringPause(runner, settings, sources) && { latch: undefined }),
          armedMs: arming.armedMs,
          markMs: arming.armedMs,
        };
  if (memory !== known.memory) runner.tell(version, memory);
  const isAhead = arming.stepMs === undefined && isInFuture(known.memory.markMs, sources.host.clock);
  const isUnwatched = known.version === version && (arming.wasClockSet || isAhead);
  const parts: TriggerParts = {
    clockStep: isUnwatched ? "unwatched" : arming.stepMs === undefined ? undefined : "watched",
    sources,
    settings,
    device: runner.device,
    lateMs: lateSeconds * 1000,
    memory,
    fromMs: arming.fromMs,
    emit: (next, firing) => runner.tell(version, next, firing),
    onChange,
  };
  if (isSchedule) return new ScheduleTrigger(parts);
  return when === undefined ? new EventTrigger(parts) : new ConditionTrigger(parts);
}

/** No trigger watches during a pause, so the history must tell whether the condition has been false. */
function hasEndedDuringPause(
  { latest, device }: Runner,
  { when, maxAgeSeconds }: Automation,
  sources: Sources,
): boolean {
  const { latch, markMs } = latest.memory;
  if (latest.version !== "" || latch === undefined || when === undefined) return false;
  using formula = new Formula(sources, compile(when, "truth"), { device, maxAgeSeconds });
  const nowMs = formula.presentMs();
  // What is too long to look through counts as ended, because a deaf automation is the greater danger.
  if (nowMs - markMs > LOOK_BACK_MS_MAX) return true;
  const { samples, isCut } = formula.samples(Math.min(Math.ceil(markMs), nowMs), nowMs);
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
