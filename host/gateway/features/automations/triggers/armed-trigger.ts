/** Connects a runner to the trigger that its settings name, and keeps the trigger's memory usable. */
import { crc32 } from "../../../../../protocols/crc.ts";
import { isInFuture, isSetTime } from "../../../time/wall-clock.ts";
import type { Sources } from "../../expressions/sources.ts";
import type { Runner } from "../runs/runner.ts";
import { type Automation, DEFAULTS } from "../types.ts";
import { ConditionTrigger } from "./condition.ts";
import { EventTrigger } from "./event.ts";
import { ScheduleTrigger } from "./schedule.ts";
import type { Memory, Trigger, TriggerParts } from "./trigger.ts";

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
      : { ...known.memory, armedMs: arming.armedMs, markMs: arming.armedMs };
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
