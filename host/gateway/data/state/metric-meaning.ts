/** Answers what a metric of a device means. */
import type { DeviceModel, MetricKind, MetricMeaning, MetricModel } from "../../../model/device-model.ts";
import type { Formulas } from "../../../model/service/automations.ts";
import { METRIC_CLASSES } from "../../../model/value-classes.ts";

interface Modelled {
  readonly model?: DeviceModel;
  readonly formulas?: readonly Formulas[];
  /** Newest reading by metric. */
  readonly values: Readonly<Record<string, { readonly unit: string }>>;
}

const indexes = new WeakMap<DeviceModel["metrics"], ReadonlyMap<string, MetricModel>>();

/** Words that make an amount of energy or a volume a level, and not the reading of a meter. */
const LEVEL_WORDS = new Set(
  "remaining capacity stored level tank yesterday period forecast target limit threshold min max".split(" "),
);
const DIRECTION_WORDS = new Set(["direction", "bearing", "heading", "azimuth"]);

/** Returns what the device declares about a metric. Where it declares nothing, the unit and name decide. */
export function meaningOf(row: Modelled, name: string, unit = row.values[name]?.unit ?? ""): MetricMeaning {
  const declared = declaredMetricOf(row, name);
  const isComplete = declared?.kind !== undefined && declared.class !== undefined;
  const usual = isComplete ? {} : usualMeaning(name, declared?.unit ?? unit);
  // The gateway adds an integral up itself, so a fall is real, and never a reset.
  const hasFallen = row.formulas?.find(({ metric }) => metric === name)?.hasFallen;
  return overridden(hasFallen ? { ...usual, kind: "total" } : usual, declared ?? {});
}

export function declaredMetricOf({ model }: Modelled, name: string): MetricModel | undefined {
  return model && indexOf(model).get(name);
}

/** Returns `meaning` with what `said` says. A kind and a class that contradict each other are not mixed. */
export function overridden(meaning: MetricMeaning, said: MetricMeaning): MetricMeaning {
  const kindsOf = (named = ""): readonly MetricKind[] | undefined => METRIC_CLASSES.get(named)?.kinds;
  const [kinds, former] = [kindsOf(said.class), meaning.kind ?? "measurement"];
  const kind = said.kind ?? (kinds === undefined || kinds.includes(former) ? former : (kinds[0] ?? former));
  const named = said.class ?? (kindsOf(meaning.class)?.includes(kind) === false ? undefined : meaning.class);
  const wrapsAt = said.wrapsAt ?? (kind === "counter" ? meaning.wrapsAt : undefined);
  const label = said.label ?? meaning.label;
  return {
    kind,
    ...(label === undefined ? {} : { label }),
    ...(named === undefined ? {} : { class: named }),
    ...(wrapsAt === undefined ? {} : { wrapsAt }),
  };
}

function indexOf({ metrics }: DeviceModel): ReadonlyMap<string, MetricModel> {
  const index = indexes.get(metrics) ?? new Map(metrics.map((metric) => [metric.name, metric]));
  indexes.set(metrics, index);
  return index;
}

function usualMeaning(name: string, unit: string): MetricMeaning {
  if (unit === "%") return /battery$/i.test(name) ? { class: "battery" } : {};
  if (!/^([mkMG]?(W|var|V\.A)\.?h|m3|m³|L|\[gal_us]|deg)$/.test(unit)) return {};
  const words = name.split(/[^A-Za-z]+|(?<=[a-z])(?=[A-Z])/).map((word) => word.toLowerCase());
  if (unit === "deg") {
    if (!words.some((word) => DIRECTION_WORDS.has(word))) return {};
    return { kind: "angle", ...(words.includes("wind") && { class: "wind_direction" }) };
  }
  if (words.some((word) => LEVEL_WORDS.has(word))) return {};
  const kind = words.includes("net") ? "total" : "counter";
  if (unit.includes("W")) return { kind, class: "energy" };
  if (unit.includes("var")) return { kind, class: "reactive_energy" };
  if (unit.includes("V.A")) return { kind };
  const medium = ["water", "gas"].find((word) => words.includes(word));
  return medium === undefined ? {} : { kind, class: medium };
}
