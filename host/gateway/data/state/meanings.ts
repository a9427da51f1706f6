/**
 * Answers what a metric or a state of a device means. The setting `meanings` decides first, then what the
 * device declares, and last the unit and the name. A label that a user has given on the device's page comes
 * before all of them.
 */

import type { MetricMeaning, StateModel } from "../../../model/device-model.ts";
import { shortFormOf } from "../../../model/metric-names.ts";
import type { DeviceRow } from "./device-row.ts";
import { meaningOf, overridden } from "./metric-meaning.ts";

/** An entry of the setting `meanings`. It applies to the devices that match all of device, tag and app. */
export interface GivenMeaning extends MetricMeaning {
  readonly metric?: string;
  readonly state?: string;
  readonly device?: string;
  readonly tag?: string;
  readonly app?: string;
  readonly isInverted?: boolean;
  readonly isReadOnly?: boolean;
  readonly min?: number;
  readonly max?: number;
}

type Described = Parameters<typeof meaningOf>[0] & {
  readonly id: string;
  readonly app: string;
  readonly tags?: readonly string[];
} & Partial<Pick<DeviceRow, "reported" | "valueLabels">>;

/** A state with one of these names can mean only one thing. `gas` is missing because it may be a valve. */
const USUAL_STATES = new Map([
  ["water-leak", "moisture"],
  ["smoke", "smoke"],
  ["gas-leak", "gas"],
  ["carbon-monoxide", "carbon_monoxide"],
  ["battery-low", "battery"],
]);

const indexes = new WeakMap<readonly StateModel[], ReadonlyMap<string, StateModel>>();

export class Meanings {
  readonly #metrics: ReadonlyMap<string | undefined, readonly GivenMeaning[]>;
  readonly #states: ReadonlyMap<string | undefined, readonly GivenMeaning[]>;

  constructor(given: readonly GivenMeaning[] = []) {
    this.#metrics = Map.groupBy(given, ({ metric }) => metric && shortFormOf(metric.toLowerCase()));
    this.#states = Map.groupBy(given, ({ state }) => state?.toLowerCase());
  }

  ofMetric(row: Described, name: string, unit?: string): MetricMeaning {
    const label = row.reported?.labels?.metrics[name];
    const meaning = meaningOf(row, name, unit);
    const declared = typeof label === "string" ? { ...meaning, label } : meaning;
    const entries = entriesFor(row, this.#metrics.get(shortFormOf(name.toLowerCase())));
    const given = entries?.find((one) => (one.kind ?? one.class ?? one.wrapsAt) !== undefined);
    return labelled(given === undefined ? declared : overridden(declared, given), row, name, entries);
  }

  ofState(row: Described, name: string): StateModel {
    const states = row.model?.states ?? row.reported?.states;
    const variable = row.reported?.variables?.find((one) => one.name === name);
    let state: StateModel = variable ?? (states && indexOf(states).get(name)) ?? { name, kind: "state" };
    const entries = entriesFor(row, this.#states.get(name.toLowerCase()));
    const given = entries?.find((one) => one.class !== undefined);
    const usual = state.class ? undefined : USUAL_STATES.get(name.toLowerCase().replaceAll("_", "-"));
    if (given?.class !== undefined) state = { ...state, class: given.class, isInverted: !!given.isInverted };
    else if (usual !== undefined) state = { ...state, class: usual };
    if (entries?.find((one) => one.isReadOnly !== undefined)?.isReadOnly)
      state = { ...state, isReadOnly: true };
    // A board enforces its app's range itself.
    const range =
      row.model && !variable ? entries?.find((one) => (one.min ?? one.max) !== undefined) : undefined;
    if (range !== undefined) {
      const { min, max } = range;
      state = {
        ...state,
        accepts: { ...state.accepts, ...(min !== undefined && { min }), ...(max !== undefined && { max }) },
      };
    }
    return labelled(state, row, name, entries);
  }

  /** Returns the names of the reported states that nobody may set. */
  readOnlyOf(row: Described | undefined): readonly string[] {
    if (row?.reported === undefined) return [];
    return Object.keys(row.reported.entries).filter((name) => this.ofState(row, name).isReadOnly);
  }
}

export function declaredStatesOf({ model, reported }: Described): readonly StateModel[] | undefined {
  const own = model?.states ?? reported?.states;
  return reported?.variables?.length ? [...(own ?? []), ...reported.variables] : own;
}

/** Returns the meaning with the label that a user has given, if there is one. */
export function labelled<Meaning extends { readonly label?: string }>(
  meaning: Meaning,
  { valueLabels }: Described,
  name: string,
  entries?: readonly GivenMeaning[],
): Meaning {
  const own = valueLabels !== undefined && Object.hasOwn(valueLabels, name) ? valueLabels[name] : undefined;
  const label = own ?? entries?.find((one) => one.label !== undefined)?.label;
  return label === undefined ? meaning : { ...meaning, label };
}

function entriesFor(
  row: Described,
  entries: readonly GivenMeaning[] | undefined,
): GivenMeaning[] | undefined {
  return entries?.filter(
    ({ device = row.id, app = row.app, tag }) =>
      device === row.id && app === row.app && (tag === undefined || row.tags?.includes(tag) === true),
  );
}

function indexOf(states: readonly StateModel[]): ReadonlyMap<string, StateModel> {
  const index = indexes.get(states) ?? new Map(states.map((state) => [state.name, state]));
  indexes.set(states, index);
  return index;
}
