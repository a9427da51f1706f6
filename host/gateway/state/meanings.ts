/**
 * Answers what a metric or a state of a device means. The setting `meanings` decides first, then what the
 * device declares, and last the unit and the name.
 */
import type { MetricMeaning, StateModel } from "../device-model.ts";
import { meaningOf, overridden } from "./metric-meaning.ts";

/** An entry of the setting `meanings`. It applies to the devices that match all of device, tag and app. */
export interface GivenMeaning extends MetricMeaning {
  readonly metric?: string;
  readonly state?: string;
  readonly device?: string;
  readonly tag?: string;
  readonly app?: string;
  readonly isInverted?: boolean;
}

type Described = Parameters<typeof meaningOf>[0] & {
  readonly id: string;
  readonly app: string;
  readonly tags?: readonly string[];
};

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
    this.#metrics = Map.groupBy(given, ({ metric }) => metric?.toLowerCase());
    this.#states = Map.groupBy(given, ({ state }) => state?.toLowerCase());
  }

  ofMetric(row: Described, name: string, unit?: string): MetricMeaning {
    const meaning = meaningOf(row, name, unit);
    const given = firstFor(row, this.#metrics.get(name.toLowerCase()));
    return given === undefined ? meaning : overridden(meaning, given);
  }

  ofState(row: Described, name: string): StateModel {
    const declared: StateModel = (row.model?.states && indexOf(row.model.states).get(name)) ?? {
      name,
      kind: "state",
    };
    const given = firstFor(row, this.#states.get(name.toLowerCase()));
    if (given?.class !== undefined)
      return { ...declared, class: given.class, isInverted: !!given.isInverted };
    const usual = declared.class ?? USUAL_STATES.get(name.toLowerCase().replaceAll("_", "-"));
    return usual === declared.class || usual === undefined ? declared : { ...declared, class: usual };
  }
}

function firstFor(row: Described, entries: readonly GivenMeaning[] | undefined): GivenMeaning | undefined {
  return entries?.find(
    ({ device = row.id, app = row.app, tag }) =>
      device === row.id && app === row.app && (tag === undefined || row.tags?.includes(tag) === true),
  );
}

function indexOf(states: readonly StateModel[]): ReadonlyMap<string, StateModel> {
  const index = indexes.get(states) ?? new Map(states.map((state) => [state.name, state]));
  indexes.set(states, index);
  return index;
}
