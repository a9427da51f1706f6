/** Answers what a metric of a device means. */
import type { DeviceModel, MetricMeaning, MetricModel } from "../device-model.ts";

interface Modelled {
  readonly model?: DeviceModel;
  /** Newest reading by metric. */
  readonly values: Readonly<Record<string, { readonly unit: string }>>;
}

const indexes = new WeakMap<DeviceModel, ReadonlyMap<string, MetricModel>>();

/** Returns what the device declares about a metric. Where it declares nothing, the unit and name decide. */
export function meaningOf(row: Modelled, name: string, unit = row.values[name]?.unit ?? ""): MetricMeaning {
  const declared = row.model && indexOf(row.model).get(name);
  const usual = usualMeaning(name, declared?.unit ?? unit);
  const { kind = usual.kind ?? "measurement", class: named = usual.class, wrapsAt } = declared ?? {};
  return {
    kind,
    ...(named === undefined ? {} : { class: named }),
    ...(wrapsAt === undefined ? {} : { wrapsAt }),
  };
}

function indexOf(model: DeviceModel): ReadonlyMap<string, MetricModel> {
  const index = indexes.get(model) ?? new Map(model.metrics.map((metric) => [metric.name, metric]));
  indexes.set(model, index);
  return index;
}

function usualMeaning(name: string, unit: string): MetricMeaning {
  if (/^[mkMG]?W\.h$/.test(unit)) return { kind: "counter", class: "energy" };
  const words = name.split("-");
  const medium = ["water", "gas"].find((word) => words.includes(word));
  if (unit === "m3" && medium !== undefined) return { kind: "counter", class: medium };
  if (unit === "%" && words.at(-1) === "battery") return { class: "battery" };
  return {};
}
