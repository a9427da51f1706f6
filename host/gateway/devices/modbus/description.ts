/** Describes a Modbus unit to the gateway: which of its registers are metrics, and which are states. */
import type { MetricModel, StateModel } from "../../../model/device-model.ts";
import { ucumOf } from "../../../model/units.ts";
import type { ProxyDescription } from "../links/proxy-port.ts";
import { choicesOf, rangeOf } from "../plain/accepted.ts";
import { isQuantity, type Register } from "./register-map.ts";
import type { UnitBinding } from "./unit.ts";

/** A set point is both, so that it has a history and can be desired. */
export function isState(register: Register): boolean {
  return !isQuantity(register) || register.entry.writable === true;
}

export function describeUnit({ registers, mapName }: UnitBinding, protocol: "rtu" | "tcp"): ProxyDescription {
  const polled = registers.filter(({ entry }) => !entry.writeOnly);
  return {
    board: "modbus",
    app: mapName,
    version: protocol,
    metrics: polled.filter(isQuantity).map(metricOf),
    states: polled.filter(isState).map(stateOf),
    commands: registers.some(({ entry }) => entry.writable || entry.writeOnly) ? ["set"] : [],
  };
}

function metricOf(register: Register): MetricModel {
  const { name, entry, type, count } = register;
  const { kind = "measurement", scale = 1, offset = 0 } = entry;
  const wraps = kind === "counter" && /^uint(16|32)$/.test(type) && offset === 0 && scale > 0;
  return {
    name,
    unit: ucumOf(entry.unit ?? ""),
    kind,
    ...(entry.class !== undefined && { class: entry.class }),
    ...(wraps && register.exponentStart === undefined && { wrapsAt: 2 ** (16 * count) * scale }),
  };
}

export function stateOf({ name, entry, type, names }: Register): StateModel {
  const step = type.includes("int") ? Math.abs(entry.scale ?? 1) : undefined;
  const accepts = names ? choicesOf([...names.keys()]) : rangeOf(entry.min, entry.max, step);
  return {
    name,
    kind: type === "string" ? "text" : "state",
    isReadOnly: entry.writable !== true,
    ...(entry.writable && accepts && { accepts }),
    ...(entry.class !== undefined && { class: entry.class }),
    ...(entry.unit !== undefined && { unit: ucumOf(entry.unit ?? "") }),
  };
}
