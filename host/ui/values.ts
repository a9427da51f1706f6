/** How a device's values are shown: their words, which of them matter most, and their alerts. */

import type { Value } from "../../protocols/messages.generated.ts";
import { isAdapterBoot } from "../gateway/data/ingest/adapter-boots.ts";
import { isMembersState } from "../model/board-groups.ts";
import type { StateModel } from "../model/device-model.ts";
import type { AlertView } from "../model/service/alerts.ts";
import type { DeviceSummary, MetricSummary } from "../model/service/devices.ts";
import { DETECTED_CLASSES } from "../model/value-classes.ts";
import { wordOfValue } from "../model/value-words.ts";
import { labelOfValue } from "../model/wording/labels.ts";
import { counted, dateTimeText, numberText, valueText, wordsOf } from "./format.ts";
import { store } from "./store.ts";
import { openAlerts } from "./triage.ts";

/** These values are about the device itself, and not about what it watches. */
export const DIAGNOSTIC = /battery|link-?quality|rssi|signal|uptime|heap|tamper|update/i;
const MAIN_SWITCH = /^(power|state|switch|relay|output|light)(-?l?\d+)?(-output)?$/i;

export function stateOf({ states }: DeviceSummary, name: string): StateModel | undefined {
  return states?.find((one) => one.name === name);
}

export function isControl(state: StateModel | undefined, value: Value | undefined): boolean {
  if (state?.isReadOnly !== undefined) return !state.isReadOnly;
  return typeof value === "boolean" && !DETECTED_CLASSES.includes(state?.class ?? "");
}

/** A third-party device's command `set` only does what its controls do. */
export function isGenericCommand({ boot }: DeviceSummary, command: string): boolean {
  return command === "set" && isAdapterBoot(boot);
}

/** Returns a value's label, or else its name as a heading: "Water leak". Names such as pH and co2 stay. */
export function titleOfValue(device: DeviceSummary | undefined, name: string): string {
  const label = labelOfValue(device, name);
  return label === name && /^[a-z]{3}/.test(name) ? wordsOf(name) : label;
}

/** Returns the same for the middle of a line: "water leak". */
export function nameOfValue(device: DeviceSummary | undefined, name: string): string {
  const label = labelOfValue(device, name);
  return label === name ? name.replace(/[-_]/g, " ") : label;
}

/** Returns a state's value in words, such as "wet", "open" or "21 °C". */
export function stateText(device: DeviceSummary, name: string, value: Value | null | undefined): string {
  const state = stateOf(device, name);
  if (value === undefined || value === null) return value === null || device.stopped ? "unknown" : "–";
  const [isTable, rows] = /^(?:record|list of (\d+)) \([\da-f]+\)$/.exec(String(value)) ?? [];
  if (isTable) return rows === undefined ? recordText(device, name) : counted(Number(rows), "row");
  if (typeof value !== "number") return wordOfValue(value, state);
  return state?.class === "timestamp" ? dateTimeText(value) : valueText(value, state?.unit ?? "");
}

/** A device reports only a record's digest, and its shadow has the fields. */
function recordText({ id }: DeviceSummary, name: string): string {
  const fields = Object.entries(store.model.shadows.get(id)?.tables?.[name]?.reported ?? {});
  const texts = fields.map(([key, one]) => `${key} ${typeof one === "number" ? numberText(one) : one}`);
  return texts.join(", ") || "saved";
}

/** Returns the names of the reported states, with sensors and the main switch first. A stopped app keeps its names. */
export function rankedStates(device: DeviceSummary): string[] {
  const unknown = device.stopped ? (device.states ?? []).map(({ name }) => name) : [];
  return [...new Set([...Object.keys(device.reported ?? {}), ...unknown])]
    .filter((name) => !isMembersState(name, device.reported?.[name]))
    .sort((a, b) => rankOfState(device, a) - rankOfState(device, b));
}

/** Returns the values that say most about a device. A state is given by its name. */
export function mainValues(device: DeviceSummary, most: number): (MetricSummary | string)[] {
  const measured = device.metrics.filter(({ value }) => value !== undefined);
  // States leave room for a reading.
  const states = rankedStates(device).slice(0, measured.length > 0 ? most - 1 : most);
  return [
    ...states.map((name) => [rankOfState(device, name), name] as const),
    ...measured.map((metric) => [rankOfMetric(metric), metric] as const),
  ]
    .sort(([a], [b]) => a - b)
    .slice(0, most)
    .map(([, value]) => value);
}

/** Returns the device's worst open alert, except those that are only about another of its metrics. */
export function alertOfValue(
  alerts: readonly AlertView[],
  { id, metrics }: DeviceSummary,
  name: string,
): AlertView | undefined {
  return openAlerts(alerts).find(({ devices, values = [] }) => {
    const own = values.filter(({ device }) => device === id);
    return devices?.includes(id) && (own.length !== 1 || metrics.length === 1 || own[0]?.metric === name);
  });
}

function rankOfState(device: DeviceSummary, name: string): number {
  const state = stateOf(device, name);
  if (state?.kind === "text" || DIAGNOSTIC.test(`${name} ${state?.class}`)) return 7;
  if (typeof device.reported?.[name] !== "boolean") return 6;
  return state?.class !== undefined || MAIN_SWITCH.test(name) ? 0 : 4;
}

function rankOfMetric({ name, unit, kind, class: named }: MetricSummary): number {
  if (DIAGNOSTIC.test(`${name} ${named}`)) return 5;
  if (/^k?W$/.test(unit)) return 1;
  return kind === "counter" || kind === "total" || /W\.?h$/.test(unit) ? 3 : 2;
}
