/**
 * A new board keeps its loads safe, and asks whether it may start (firmware/typescript/app/first-start.ts). A replacement
 * may when it has its settings, its holds and today's amounts, and when its app has then been restarted.
 */
import {
  APP_DATA,
  type AskedAmount,
  encodeAmount,
  encodeStartAnswer,
} from "../../../../protocols/app-data.ts";
import { zoneOffsetMs } from "../../../core/time-zone.ts";
import type { Replacement } from "../../../model/app-data/stored.ts";
import { outputIn } from "../../../model/arbiter/decisions.ts";
import { converted } from "../../../model/units.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { areUnfitRepaired } from "../../data/state/unfit-values.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import type { DeviceReconciler } from "../outputs/device-reconciler.ts";
import { viewsOf } from "../outputs/views.ts";

const DAY_MS = 86_400_000;
/** The longest day is that on which summer time ends. */
const DAY_MS_MAX = 25 * 3_600_000;

type Readings = NonNullable<Replacement["lastReadings"]>;

/** Returns the old board's readings that may be today's amounts. Only the new board says which metrics are such. */
export function lastReadingsOf({ values }: DeviceRow, nowMs: number): Readings {
  return Object.entries(values).flatMap(([name, { value, timeMs, unit }]) =>
    value > 0 && nowMs - timeMs < DAY_MS_MAX ? { name, value, timeMs, unit } : [],
  );
}

export function sendStartAnswer(host: GatewayHost, device: string, answer: "start" | "wait"): void {
  host.send(device, { kind: "appData", bytes: encodeStartAnswer(answer) });
}

/** Answers a board whose loads wait for saved values that did not fit, as soon as somebody has set all of those again. */
export function answerUnfitQuestion(host: GatewayHost, device: string, bytes: Uint8Array): void {
  const row = bytes[0] === APP_DATA.unfit ? host.row(device) : undefined;
  if (row !== undefined && host.openSession(device)?.helloBoot === row.helloBoot && areUnfitRepaired(row))
    host.send(device, { kind: "appData", bytes: Uint8Array.of(APP_DATA.unfit, 0) });
}

/** Returns the messages with today's amounts that the board has not taken yet. */
export function dueAmounts(
  { clock, timeZone }: GatewayHost,
  { life, lastReadings = [] }: Replacement,
  asked: readonly AskedAmount[],
): readonly Uint8Array[] {
  const ticket = life >>> 0 || 1;
  const dayOf = (ms: number): number => Math.floor((ms + zoneOffsetMs(timeZone, ms)) / DAY_MS);
  return asked.flatMap(({ name, unit, ticket: taken }, index) => {
    const last = lastReadings.find((one) => one.name === name);
    if (last === undefined || taken === ticket || dayOf(last.timeMs) !== dayOf(clock.wallMs())) return [];
    return [encodeAmount(index, ticket, converted(last.value, last.unit, unit) ?? last.value)];
  });
}

/** Returns whether the board has all that is decided for it. With `isOverdue`, a value that it cannot take counts too. */
export function hasDecisions(device: DeviceReconciler | undefined, isOverdue: boolean): boolean {
  if (device === undefined) return true;
  return viewsOf(device).every(({ state, status, reported, problem }) => {
    const load = device.holds.statusOf(state);
    if (load === undefined)
      return reported === undefined || status === "confirmed" || (isOverdue && problem !== undefined);
    const level = device.holds.levelFor(state, outputIn(device.outputs, state));
    return level === undefined || level === load.heldAt;
  });
}
