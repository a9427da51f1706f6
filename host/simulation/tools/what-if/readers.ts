/**
 * Lists what reads each value of a site: alarms, rules, interlocks, outputs, automations and computed values.
 * The gateway's own compiler binds their expressions to the devices, so tags and places count as they really do.
 */
import type { Severity } from "../../../../protocols/table.ts";
import type { WatchParts } from "../../../gateway/alerts/watches/watch.ts";
import { usesOf } from "../../../gateway/control/automations/uses.ts";
import { compile } from "../../../gateway/control/expressions/expression.ts";
import { Formula } from "../../../gateway/control/expressions/formula.ts";
import { keyOfName, type ValueType } from "../../../gateway/control/expressions/translation.ts";
import type { Path } from "../../../io/yaml/path.ts";
import { hazardOf } from "../../../model/alerts/hazards.ts";
import { matches } from "../../../model/alerts/match.ts";
import { MAX_AGE_SECONDS } from "../../../model/sample.ts";
import type { DeviceMatch } from "../../../model/service/alerts.ts";
import type { Blind } from "./report.ts";
import type { TrialSite } from "./trial-site.ts";

export interface Input {
  readonly device: string;
  /** The value's name, as keyOfName() spells it. */
  readonly key: string;
  readonly isMetric: boolean;
  /** It is an event, or it is read through a window. */
  readonly needsHistory?: boolean;
}

export interface Target {
  readonly device: string;
  readonly state: string;
}

/** One entry of the settings, for one of its devices. */
export interface Reader extends Blind {
  readonly path: Path;
  /** It is empty if the entry belongs to no device. */
  readonly device: string;
  readonly inputs: readonly Input[];
  /** The states that it sets. */
  readonly targets: readonly Target[];
  /** The severity of its alert, if it raises one. */
  readonly severity?: Severity;
  /** How long its settings say that it goes on without a new reading. */
  readonly patienceMs: number;
}

export interface Loss {
  /** Returns whether it has taken this value from that kind of reader by now. */
  takes(input: Input, reader: Pick<Reader, "kind">): boolean;
}

export function partsOf(site: TrialSite, node = site.node): WatchParts {
  return node.host?.serviceOf("alerts") as WatchParts;
}

export function readersOf(site: TrialSite): readonly Reader[] {
  const { sources, host } = partsOf(site);
  const { alerts, computed = [], automations = [], outputs = [], interlocks = [], variables } = site.config;
  const read = (text: string | undefined, type: ValueType, device: string): readonly Input[] => {
    if (text === undefined) return [];
    const expression = compile(text, type);
    using formula = new Formula(sources.forPreview(), expression, { device });
    return formula.sources.flatMap(({ device, name, isState }) => {
      const needsHistory = expression.inputs.some(({ key, window }) => window && key === name);
      return inputsBehind(sources, { device, key: name, isMetric: !isState, needsHistory });
    });
  };
  const readNamed = (name: string, device: string): readonly Input[] => {
    const row = host.row(device);
    const key = keyOfName(name);
    const has = (names: object = {}): boolean => Object.keys(names).some((one) => keyOfName(one) === key);
    const isKnown = has(row?.values) || has(row?.reported.entries) || sources.computed?.has(device, key);
    return isKnown ? inputsBehind(sources, { device, key, isMetric: has(row?.values) }) : [];
  };
  const each = <Entry extends DeviceMatch & { readonly name: string }>(
    kind: Reader["kind"],
    path: Path,
    entries: readonly Entry[],
    describe: (entry: Entry, device: string) => Pick<Reader, "inputs"> & Partial<Reader>,
    devicesOf = (entry: Entry): readonly string[] => sources.devicesOf(entry),
  ): Reader[] =>
    entries.flatMap((entry, at) =>
      devicesOf(entry).map((device) => ({
        kind,
        name: entry.name,
        path: [...path, at],
        device,
        targets: [],
        patienceMs: 0,
        ...describe(entry, device),
      })),
    );
  const holder = (entry: (typeof interlocks | typeof outputs)[number], device: string) => ({
    inputs: [...read(entry.while, "truth", device), ...read(entry.until, "truth", device)],
    targets: [{ device, state: entry.state }],
    patienceMs: 1000 * (entry.maxAgeSeconds ?? MAX_AGE_SECONDS),
  });
  const alarms = sources.rowsOf({}).flatMap((row) =>
    Object.keys(row.reported.entries).flatMap((state): Reader[] => {
      const code = hazardOf(host.meanings.ofState(row, state));
      const { id: device, tags = [], place = "" } = row;
      if (code === undefined) return [];
      if (alerts.ignore.some((one) => one.code === code && matches(one, { code, device, tags, place })))
        return [];
      const name = code.toLowerCase().replace("_", " ");
      const inputs = readNamed(state, device);
      return [
        { kind: "alarm", name, path: [], device, inputs, targets: [], severity: "critical", patienceMs: 0 },
      ];
    }),
  );
  return [
    ...alarms,
    ...each(
      "rule",
      ["alerts", "rules"],
      alerts.rules,
      (
        { metric, state, event, when, severity = "error", staleSeconds = 0, maxAgeSeconds = MAX_AGE_SECONDS },
        device,
      ) => ({
        severity,
        patienceMs: 1000 * (when === undefined ? staleSeconds : maxAgeSeconds),
        inputs: [
          ...read(when, "truth", device),
          ...[metric ?? state ?? []].flat().flatMap((name) => readNamed(name, device)),
          ...(event === undefined ? [] : [{ device, key: event, isMetric: false, needsHistory: true }]),
        ],
      }),
      (rule) => (rule.when ? sources.devicesOf(rule) : sources.rowsOf(rule).map(({ id }) => id)),
    ),
    ...each("interlock", ["interlocks"], interlocks, holder),
    ...each("output", ["outputs"], outputs, holder),
    ...each("automation", ["automations"], automations, (automation, own) => {
      const uses = usesOf(automation, variables);
      return {
        inputs: uses.flatMap(({ device = own, ...use }) => {
          if ("event" in use) return { device, key: use.event, isMetric: false };
          return "expression" in use && !use.isImplied ? read(use.expression, use.type, device) : [];
        }),
        targets: uses.flatMap(({ device = own, ...use }) => ("set" in use ? { device, state: use.set } : [])),
      };
    }),
    ...each("computed value", ["computed"], computed, ({ formula }, device) => ({
      inputs: read(formula, "any", device),
    })),
  ];
}

/** Returns whether this or another interlock holds the interlock's output. */
export function isEngaged({ gateway }: TrialSite, { targets }: Reader): boolean {
  return targets.every(({ device, state }) =>
    (gateway.device(device) ? gateway.outputs(device) : []).some(
      (one) => keyOfName(one.state) === keyOfName(state) && one.decision.rank === "interlock",
    ),
  );
}

/** Returns whether an interlock's condition is unknown without the lost values. `false and x` needs no x. */
export function needsLost(site: TrialSite, interlock: Reader, failure: Loss): boolean {
  const { sources } = partsOf(site);
  const text = site.config.interlocks?.[Number(interlock.path.at(-1))]?.while ?? "true";
  using formula = new Formula(sources.forPreview(), compile(text, "truth"), { device: interlock.device });
  const isLost = ({ device, name }: Formula["sources"][number]): boolean => {
    const own = interlock.inputs.filter((input) => input.device === device && input.key === name);
    return own
      .flatMap((input) => inputsBehind(sources, input))
      .some((input) => failure.takes(input, interlock));
  };
  return formula.at(formula.presentMs(), isLost) !== false;
}

/** Returns a value, and what it is computed from. */
function inputsBehind({ computed }: WatchParts["sources"], input: Input): readonly Input[] {
  const behind = computed?.inputsOf(input.device, input.key) ?? [];
  return [input, ...behind.map(({ device, name, isState }) => ({ device, key: name, isMetric: !isState }))];
}

/** Returns what in the settings treats a device differently from others: receivers, and entries of `ignore`. */
export function treatmentOf(site: TrialSite, device: string): readonly unknown[] {
  const { sources, host } = partsOf(site);
  const { tags = [], place = "", isOutOfService } = host.row(device) ?? {};
  const subject = { device, tags, place };
  const { receivers, ignore } = site.config.alerts;
  const ignored = ignore.map(({ code, unless, ...match }) => {
    if (unless === undefined || !matches(match, subject)) return matches(match, subject);
    using formula = new Formula(sources.forPreview(), compile(unless, "truth"), { device });
    return String(formula.resultAt(formula.presentMs()));
  });
  return [isOutOfService, receivers.map((receiver) => matches(receiver, subject)), ignored];
}
