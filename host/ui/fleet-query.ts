/** Which devices the fleet shows, in which order, and how they group. */
import type { DeviceSummary } from "../model/service/devices.ts";
import type { Model } from "./model.ts";
import { alertsByDevice, isAway } from "./triage.ts";

/** The ways to group devices; each is also a filter of the same name. */
export const FACETS = {
  place: { label: "Place", of: ({ place }) => (place ? [place] : []) },
  tag: { label: "Tag", of: ({ tags = [] }) => tags },
  group: { label: "Group", of: ({ app, board }) => [app === board ? app : `${app} on ${board}`] },
} satisfies Record<string, { label: string; of(device: DeviceSummary): readonly string[] }>;
export type Facet = keyof typeof FACETS;
export const FACET_NAMES = Object.keys(FACETS) as Facet[];

const KEYS = {
  state: (device, { alerted }) => (alerted.has(device.id) ? 0 : 2) + (isAway(device) ? 0 : 1),
  id: ({ id, label = id }) => label.toLowerCase(),
  place: ({ place = "\uFFFF" }) => place.toLowerCase(),
  app: ({ app, version, board }) => `${app} ${version} ${board}`,
  seen: ({ lastSeenMs }) => -lastSeenMs,
  rate: ({ id }, { rates }) => rates.get(id) ?? 0,
  dropped: ({ counts }) => counts.dropped,
  errors: ({ counts }) => counts.errors,
} satisfies Record<string, (device: DeviceSummary, context: SortContext) => number | string>;
type SortContext = Pick<Model, "rates"> & { readonly alerted: ReadonlyMap<string, unknown> };
export type SortKey = keyof typeof KEYS;

export const NO_FILTER = { search: "", state: "", place: "", tag: "", group: "" };
export type FleetQuery = Readonly<typeof NO_FILTER & { sort: SortKey; descending: boolean }>;

export function fleetQueryOf(params: URLSearchParams): FleetQuery {
  const sort = params.get("sort") ?? "";
  return {
    ...NO_FILTER,
    ...Object.fromEntries(Object.keys(NO_FILTER).map((name) => [name, params.get(name) ?? ""])),
    sort: Object.hasOwn(KEYS, sort) ? (sort as SortKey) : "state",
    descending: params.get("order") === "down",
  };
}

/** Every word of the search stands somewhere in the id, label, place, tags, board, app or version. */
export function select(model: Model, query: FleetQuery): DeviceSummary[] {
  const words = query.search.toLowerCase().split(/\s+/).filter(Boolean);
  const context = { rates: model.rates, alerted: alertsByDevice(model.alerts) };
  const facets = FACET_NAMES.filter((facet) => query[facet] !== "");
  const sign = query.descending ? -1 : 1;
  return [...model.devices.values()]
    .filter((device) => {
      if (query.state === "online" && device.state !== "online") return false;
      if (query.state === "offline" && !isAway(device)) return false;
      if (query.state === "alert" && !context.alerted.has(device.id)) return false;
      return facets.every((facet) => FACETS[facet].of(device).includes(query[facet])) && has(device, words);
    })
    .map((device) => ({ device, value: KEYS[query.sort](device, context) }))
    .sort((a, b) => {
      const order = a.value < b.value ? -1 : a.value > b.value ? 1 : 0;
      return order === 0 ? (a.device.id < b.device.id ? -1 : 1) : sign * order;
    })
    .map(({ device }) => device);
}

function has(device: DeviceSummary, words: readonly string[]): boolean {
  if (words.length === 0) return true;
  const { id, label = "", place = "", tags = [], app, board, version } = device;
  const text = `${id} ${label} ${place} ${tags.join(" ")} ${app} ${board} ${version}`.toLowerCase();
  return words.every((word) => text.includes(word));
}

export interface Tally {
  readonly name: string;
  count: number;
  /** Those that are away or have an alert. */
  troubled: number;
}

const BY_NAME = new Intl.Collator(undefined, { numeric: true });

/** In the order of their names. */
export function talliesOf(model: Model, facet: Facet): Tally[] {
  const alerted = alertsByDevice(model.alerts);
  const tallies = new Map<string, Tally>();
  for (const device of model.devices.values()) {
    for (const name of FACETS[facet].of(device)) {
      const tally = tallies.get(name) ?? { name, count: 0, troubled: 0 };
      tallies.set(name, tally);
      tally.count += 1;
      if (isAway(device) || alerted.has(device.id)) tally.troubled += 1;
    }
  }
  return [...tallies.values()].sort((a, b) => BY_NAME.compare(a.name, b.name));
}
