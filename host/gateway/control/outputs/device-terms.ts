/** Translates names and values as people write them into those that a device reports. */
import type { Value } from "../../../../protocols/messages.generated.ts";
import { bothReadingsText, convertedAsSaved, convertedFor, readingOf } from "../../../model/temperatures.ts";
import { isToggle } from "../../../model/value-answers.ts";
import { isSameValue } from "../../../model/value-words.ts";
import { isAdapterBoot } from "../../data/ingest/adapter-boots.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { formerUnitOf, placeOfState } from "../../data/state/unit-changes.ts";
import type { GatewayHost } from "../../feature-api/feature.ts";
import { keyOfName } from "../expressions/translation.ts";

const AMOUNT = /^(-?\d+(?:\.\d+)?(?:e[+-]\d+)?) (\S+)$/;

export function isBoard(host: GatewayHost, row: DeviceRow): boolean {
  return row.model === undefined && !host.isProxied(row.id) && !isAdapterBoot(row.helloBoot);
}

export function reportedIn({ reported: { entries } }: DeviceRow, state: string): Value | undefined {
  return Object.hasOwn(entries, state) ? entries[state] : undefined;
}

/** An app may report anything under the name of a setting that it has not declared as a state. */
export function isUndeclared(host: GatewayHost, row: DeviceRow, state: string): boolean {
  return isBoard(host, row) && !row.reported.states?.some(({ name }) => name === state);
}

/** An app may use shadowNumber() for a target, and report the measured position under the same name. */
export function mayBeMeasured(host: GatewayHost, row: DeviceRow, state: string): boolean {
  return typeof reportedIn(row, state) === "number" && isUndeclared(host, row, state);
}

/** Returns whether all boards of the device's group have this setting in common. */
export function isShared({ reported }: DeviceRow, state: string): boolean {
  return reported.states?.find(({ name }) => name === state)?.isShared === true;
}

/** A lock that is off is open, so "off" is not its safe value. */
export function isLock(host: GatewayHost, device: string, state: string): boolean {
  const row = host.row(device);
  const { class: kind, sentAs } = (row && host.meanings.ofState(row, nameInDeviceTerms(row, state))) ?? {};
  return /(?<![bc])lock/i.test(`${state} ${kind} ${sentAs}`);
}

export function nameInDeviceTerms({ reported: { entries } }: DeviceRow, given: string): string {
  if (Object.hasOwn(entries, given)) return given;
  return Object.keys(entries).find((one) => keyOfName(one) === keyOfName(given)) ?? given;
}

/** Converts an amount such as "250 cm" to the unit of a board's state, if it can. It returns any other value as it is. */
export function amountInDeviceTerms(row: DeviceRow, state: string, value: Value): Value {
  const [, number, typed = ""] = (typeof value === "string" && AMOUNT.exec(value)) || [];
  const place = number === undefined ? undefined : placeOfState(row, state);
  return (place?.unit ? convertedFor(Number(number), typed, place) : undefined) ?? value;
}

/** Returns why an amount that could be a temperature or a difference of two is refused, or undefined. */
export function ambiguityOf(row: DeviceRow, state: string, value: Value | null): string | undefined {
  const [, number, typed = ""] = (typeof value === "string" && AMOUNT.exec(value)) || [];
  if (number === undefined) return undefined;
  const place = placeOfState(row, state);
  return readingOf(Number(number), typed, place) === "ambiguous"
    ? `"${state}" would be ${bothReadingsText(Number(number), typed, place.unit ?? "")}. Write the one that you mean.`
    : undefined;
}

/** Returns what a bare number in a state's first unit is in its present one. If they do not convert, it names that unit. */
export function formerNumberInDeviceTerms(row: DeviceRow, state: string, value: number): Value {
  const unit = formerUnitOf(row, state);
  if (unit === undefined) return value;
  return convertedAsSaved(value, unit, placeOfState(row, state)) ?? `${value} ${unit}`;
}

/** A rule was written for the unit that its state had first, so its bare number keeps that unit after an update. */
export function ruleValueInDeviceTerms(
  host: GatewayHost,
  row: DeviceRow,
  state: string,
  value: Value,
): Value {
  const meant = typeof value === "number" ? formerNumberInDeviceTerms(row, state, value) : value;
  return valueInDeviceTerms(host, row, state, meant);
}

/** Turns words such as "off" into booleans, and amounts into numbers. A toggle becomes the other value, which can be repeated. */
export function valueInDeviceTerms(
  { meanings }: GatewayHost,
  row: DeviceRow,
  state: string,
  value: Value,
): Value {
  const reported = reportedIn(row, state);
  if (typeof reported !== "boolean" || typeof value === "boolean")
    return amountInDeviceTerms(row, state, value);
  if (isToggle(value)) return !reported;
  return [true, false].find((truth) => isSameValue(truth, value, meanings.ofState(row, state))) ?? value;
}

/** The values are those of a rule, unless `translate` says otherwise. */
export function inDeviceTerms(
  host: GatewayHost,
  row: DeviceRow,
  values: Readonly<Record<string, Value>>,
  translate: typeof valueInDeviceTerms = ruleValueInDeviceTerms,
): Readonly<Record<string, Value>> {
  return Object.fromEntries(
    Object.entries(values).map(([given, value]) => {
      const state = nameInDeviceTerms(row, given);
      return [state, translate(host, row, state, value)];
    }),
  );
}
