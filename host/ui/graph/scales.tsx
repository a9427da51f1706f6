/** What a chart's scales reach besides its lines: the limits of alert rules, and the lines of the charts beside it. */
import { type ComponentChildren, createContext } from "preact";
import { useContext, useEffect, useState } from "preact/hooks";
import { limitsOf } from "../../model/alerts/limits.ts";
import type { Rule } from "../../model/service/alerts.ts";
import type { MetricSummary } from "../../model/service/devices.ts";
import type { Limits } from "../../model/service/reports.ts";
import { every, monotonicMs } from "../clock.ts";
import { unitText, valueText } from "../format.ts";
import type { Columns, SeriesName } from "../series.ts";
import { ask, store, useStore } from "../store.ts";
import type { Level } from "./chart.ts";

const READ_AGAIN_MS = 60_000;
/** A large chart's scale reaches a limit that is within so many heights of its lines. A further one would flatten them. */
const NEAR_HEIGHTS = 3;

/** All charts of a page share one request. */
const known = { rules: [] as readonly Rule[], askedMs: Number.NEGATIVE_INFINITY };

function readRules(): void {
  if (Math.abs(monotonicMs() - known.askedMs) < READ_AGAIN_MS / 2) return;
  known.askedMs = monotonicMs();
  ask<{ rules: readonly Rule[] }>("api/rules").then(
    ({ rules }) => {
      known.rules = rules;
      store.changed();
    },
    // The page has a banner for a server that does not answer.
    () => undefined,
  );
}

/** A fleet server's devices bring their limits along. */
function limitsFor({ device: id, metric: name }: SeriesName): Limits & { readonly unit: string } {
  const device = store.model.devices.get(id);
  const metric: (MetricSummary & Limits) | undefined = device?.metrics.find((one) => one.name === name);
  return { unit: "", ...metric, ...(device && !store.fleet && limitsOf(known.rules, device, name)) };
}

export function useLimits(names: readonly SeriesName[]): Level[] {
  useStore();
  useEffect(() => {
    if (store.fleet) return;
    readRules();
    return every(READ_AGAIN_MS, readRules);
  }, []);
  return names
    .map(limitsFor)
    .flatMap(({ unit, below, above }) =>
      [below, above].flatMap((value) => (value === undefined ? [] : { unit: unitText(unit), value })),
    );
}

/** Says in words what the dashed lines of a series are. */
export function LimitWords({ name }: { readonly name: SeriesName }) {
  const { unit, below, above } = limitsFor(name);
  const words = [
    below !== undefined && `below ${valueText(below, unit)}`,
    above !== undefined && `above ${valueText(above, unit)}`,
  ];
  return words.some(Boolean) ? <small class="limit">alert {words.filter(Boolean).join(" or ")}</small> : null;
}

/** Returns the lowest and the highest value of each line. */
export function extentsOf(lines: readonly Columns[], units: readonly string[]): Level[] {
  return lines.flatMap(([, ...columns], at) => {
    const values = columns.flat().filter((value) => typeof value === "number");
    const extremes = values.length === 0 ? [] : [Math.min(...values), Math.max(...values)];
    return extremes.map((value) => ({ unit: units[at] ?? "", value }));
  });
}

export function nearLimits(limits: readonly Level[], extents: readonly Level[]): Level[] {
  return limits.filter(({ unit, value }) => {
    const values = extents.filter((one) => one.unit === unit).map((one) => one.value);
    const min = Math.min(...values);
    const max = Math.max(...values);
    const reach = NEAR_HEIGHTS * (max - min) || Number.POSITIVE_INFINITY;
    return value >= min - reach && value <= max + reach;
  });
}

type LevelsByChart = Readonly<Record<string, readonly Level[]>>;
const Shared = createContext<
  { readonly all: LevelsByChart; set(key: string, levels: readonly Level[]): void } | undefined
>(undefined);

/** The charts inside get the same scale for each unit. One that has scrolled away still counts, so the others hold still. */
export function SharedScale({ children }: { readonly children: ComponentChildren }) {
  const [all, setAll] = useState<LevelsByChart>({});
  const set = (key: string, levels: readonly Level[]): void =>
    setAll((before) => ({ ...before, [key]: levels }));
  return <Shared.Provider value={{ all, set }}>{children}</Shared.Provider>;
}

/** Returns what a chart's scales must reach. `own` is undefined while its readings load. */
export function useSharedScale(key: string, own: readonly Level[] | undefined): readonly Level[] {
  const shared = useContext(Shared);
  useEffect(() => own && shared?.set(key, own), [key, JSON.stringify(own)]);
  return [...(own ?? []), ...Object.values(shared?.all ?? {}).flat()];
}
