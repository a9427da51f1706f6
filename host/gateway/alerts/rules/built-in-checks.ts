/** The checks that need no rule, because they follow from the class of a value. */

import type { Value } from "../../../../protocols/messages.generated.ts";
import { HAZARDS, hazardOf } from "../../../model/alerts/hazards.ts";
import type { StateModel } from "../../../model/device-model.ts";
import { truthOfValue } from "../../../model/value-words.ts";
import { quantity } from "../../../model/wording/amounts.ts";
import { type Check, STATE_CALM_MS } from "./checks.ts";
import type { Signal } from "./signals.ts";
import { ConditionTrack } from "./tracks.ts";

export const BUILT_IN_VERSION = "built-in";
const BATTERY_MS = 600_000;
/** A battery recovers by some percent when it gets warmer. */
const BATTERY_HYSTERESIS_PERCENT = 10;
const LOW_BATTERY = { code: "BATTERY_LOW", ofMany: "have low batteries" } as const;

export function hasStateCheck(state: StateModel): boolean {
  return state.class === "battery" || hazardOf(state) !== undefined;
}

/** A number with a unit, or one that people set, is a level or a threshold, so its 1 is no alarm. */
function isLevel({ unit, isReadOnly, class: named }: StateModel): boolean {
  return Boolean(unit) || isReadOnly === false || named === "battery";
}

export function builtInStateChecks(state: StateModel): readonly Check[] {
  return state.class === "battery" || state.unit
    ? [alarmCheck(state)]
    : [alarmCheck(state), unreadableCheck(state)];
}

function truthOf(value: Value, state: StateModel): boolean | undefined {
  // A writable Modbus register that has not been read has this word.
  const isNoAlarm = isLevel(state) && (typeof value === "number" || value === "no value");
  return isNoAlarm ? state.isInverted === true : truthOfValue(value, state);
}

function unreadableCheck(state: StateModel): Check {
  const judge: Signal["judge"] = ({ value = false }) =>
    truthOf(value, state) === undefined ? { excess: 0 } : "good";
  return {
    group: "state of unreadable hazard",
    version: BUILT_IN_VERSION,
    isImmediate: true,
    begin: () => new ConditionTrack({ judge }, { forMs: 0, calmMs: STATE_CALM_MS }),
    describe: ({ last, worst = last, endedMs }) => ({
      code: "HAZARD_UNREADABLE",
      summary: `${endedMs === undefined ? "is" : "was"} ${JSON.stringify(worst.value)}, which may mean ${HAZARDS.get(state.class)?.[1]}`,
      ofMany: "report a value that may be an alarm",
    }),
  };
}

function alarmCheck(state: StateModel): Check {
  const { class: named, isInverted = false } = state;
  const judge: Signal["judge"] = ({ value = isInverted }) => {
    const truth = truthOf(value, state);
    if (truth === undefined) return "undecided";
    return truth === !isInverted ? { excess: 0 } : "good";
  };
  const [code, detected] = HAZARDS.get(named) ?? [];
  const timing = { forMs: 0, calmMs: code === undefined ? BATTERY_MS : STATE_CALM_MS };
  return {
    group: `state of ${named}`,
    version: BUILT_IN_VERSION,
    isImmediate: true,
    isAboutDevice: true,
    isOnlyPresent: code === undefined,
    begin: () => new ConditionTrack({ judge }, timing),
    describe: ({ endedMs }) => {
      const isOver = endedMs !== undefined;
      if (code === undefined)
        return { ...LOW_BATTERY, summary: `${isOver ? "reported" : "reports"} a low battery` };
      const [ofOne, ofMany] = isOver ? ["detected", "detected"] : ["detects", "detect"];
      return { code, summary: `${ofOne} ${detected}`, ofMany: `${ofMany} ${detected}`, isUrgent: true };
    },
  };
}

export function batteryLevelCheck(lowPercent: number): Check {
  const goodPercent = lowPercent + BATTERY_HYSTERESIS_PERCENT;
  const judge: Signal["judge"] = ({ value }) => {
    if (Number(value) <= lowPercent) return { excess: lowPercent - Number(value) };
    return Number(value) > goodPercent ? "good" : "undecided";
  };
  return {
    group: "battery",
    version: BUILT_IN_VERSION,
    safe: [goodPercent + 1, Number.MAX_VALUE],
    isOnlyPresent: true,
    begin: () => new ConditionTrack({ judge }, { forMs: BATTERY_MS, calmMs: 0 }),
    describe: ({ last, worst = last, isClosed }) => ({
      ...LOW_BATTERY,
      summary: `${isClosed ? "was" : "is"} at ${quantity(Number((isClosed ? worst : last).value), "%")}`,
    }),
  };
}
