/** The devices and values that a rule can name, with their labels and their present values. */
import type { Value } from "../../../../../protocols/messages.generated.ts";
import { keyOfName } from "../../../../gateway/control/expressions/translation.ts";
import type { DeviceSummary } from "../../../../model/service/devices.ts";
import { unitText, valueText } from "../../../format.ts";
import type { Values } from "../../../forms/values.ts";
import { store } from "../../../store.ts";
import { nameOfValue, stateOf, stateText } from "../../../values.ts";

/** A fleet's devices are much alike, so the values of this many stand for all. */
const SAMPLED_MAX = 200;

export interface KnownValue {
  readonly name: string;
  readonly label: string;
  readonly isState: boolean;
  readonly isSettable: boolean;
  readonly unit: string;
  /** The present value in words. Of several devices, it is that of the first, which it names. */
  readonly now: string;
  /** It is empty for a number. */
  readonly choices: readonly (readonly [value: Value, word: string])[];
}

export function hasDevices({ device, tag, place }: Values): boolean {
  return Boolean(device || tag || place);
}

/** Returns the devices that the keys device, tag and place choose. Without them, it returns all. */
export function devicesOf({ device, tag, place }: Values): DeviceSummary[] {
  const { devices } = store.model;
  if (device)
    return String(device)
      .split(/, ?/)
      .flatMap((id) => devices.get(id) ?? []);
  return [...devices.values()].filter(
    (one) => (!tag || tag === "all" || one.tags?.includes(String(tag))) && (!place || one.place === place),
  );
}

export function labelOfDevice(id: unknown): string {
  return store.model.devices.get(String(id))?.label ?? String(id);
}

export function deviceOptions(): [id: string, label: string][] {
  // A fleet's rule goes to many sites, which have different devices.
  if (store.fleet?.isAllSites) return [];
  return [...store.model.devices.values()]
    .map(({ id, label }): [string, string] => [id, label ? `${label} (${id})` : id])
    .sort(([, a], [, b]) => a.localeCompare(b));
}

export function valuesOf(scope: Values): KnownValue[] {
  const devices = devicesOf(scope).slice(0, SAMPLED_MAX);
  const known = new Map<string, KnownValue>();
  for (const device of devices) {
    const where = devices.length > 1 ? ` on ${device.label ?? device.id}` : "";
    for (const one of valuesOfDevice(device))
      if (!known.has(idOf(one))) known.set(idOf(one), { ...one, now: one.now + where });
  }
  return [...known.values()];
}

/** A metric and a state can share a name. */
export function idOf({ name, isState }: KnownValue): string {
  return `${isState ? "state" : "metric"} ${name}`;
}

export function findValue(scope: Values, name: unknown, prefersState: boolean): KnownValue | undefined {
  const named = valuesOf(scope).filter((one) => keyOfName(one.name) === keyOfName(String(name)));
  return named.find(({ isState }) => isState === prefersState) ?? named[0];
}

function valuesOfDevice(device: DeviceSummary): KnownValue[] {
  const { metrics, states = [], reported = {} } = device;
  const ofState = (name: string): KnownValue => {
    const value = reported[name];
    const { unit = "", accepts, isReadOnly } = stateOf(device, name) ?? {};
    const choices =
      typeof value === "boolean"
        ? [true, false]
        : (accepts?.choices ?? (typeof value === "string" ? [value] : []));
    return {
      name,
      label: nameOfValue(device, name),
      isState: true,
      isSettable: !isReadOnly,
      unit: unitText(unit),
      now: stateText(device, name, value),
      choices: choices.map((one) => [one, stateText(device, name, one)]),
    };
  };
  return [
    ...metrics.map(({ name, unit, value }) => ({
      name,
      label: nameOfValue(device, name),
      isState: false,
      isSettable: false,
      unit: unitText(unit),
      now: valueText(value, unit),
      choices: [],
    })),
    ...[...new Set([...Object.keys(reported), ...states.map(({ name }) => name)])].map(ofState),
  ];
}
