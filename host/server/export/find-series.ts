/** Finds the series of an export. If it names devices, the others' rows, records and keys are left alone. */

import { isTardigradeError, requestError } from "../../../protocols/error.ts";
import { isDeviceId } from "../../../protocols/topic.ts";
import type { DeviceRow } from "../../gateway/data/state/device-row.ts";
import { isSameMetric } from "../../model/metric-names.ts";
import { isGroup, tagOf } from "../../model/tags.ts";
import { type Series, SeriesFinder } from "../../store/history/series.ts";
import type { Span } from "../../store/history/streams.ts";
import type { StateReader } from "../../store/state-store.ts";
import { readBesideGateway } from "./read-only-state.ts";
import { allStates } from "./state-export.ts";
import { readUnsavedHistory } from "./unsaved-history.ts";
import { type UnsavedHistory, withUnsaved } from "./with-unsaved.ts";

export interface SeriesChoice {
  readonly data: string;
  readonly range: Span;
  /** Exports the changes of all states, or of the named ones, instead of readings. */
  readonly states?: true | readonly string[];
  readonly device?: readonly string[];
  readonly metric?: readonly string[];
}

export interface FoundSeries {
  readonly chosen: readonly Series[];
  readonly devices: ReadonlyMap<string, DeviceRow>;
  readonly unsaved: UnsavedHistory;
  readonly reader: () => StateReader;
}

/** Throws REQUEST_INVALID. */
export async function findSeries(state: StateReader, choice: SeriesChoice): Promise<FoundSeries> {
  if (choice.device === undefined) return findAmong(state, choice, undefined);
  const ids = choice.device.filter((name) => !isGroup(name));
  const tags = choice.device.filter(isGroup).map(tagOf);
  if (tags.length > 0) {
    const { rows } = await readBesideGateway(state, () =>
      readUnsavedHistory(choice.data, state, { onlyNotes: true }),
    );
    ids.push(...rows.ids(tags));
  }
  return findAmong(state, choice, new Set(ids.filter(isDeviceId))).catch((error: unknown) => {
    if (!isTardigradeError(error) || error.code !== "REQUEST_INVALID") throw error;
    // The message for a wrong name lists some right ones, and needs all devices for that.
    return findAmong(state, choice, undefined);
  });
}

async function findAmong(
  state: StateReader,
  choice: SeriesChoice,
  ids: ReadonlySet<string> | undefined,
): Promise<FoundSeries> {
  const { data, range, states } = choice;
  const { rows: devices, ...unsaved } = await readBesideGateway(state, () =>
    readUnsavedHistory(data, state, { devices: ids }),
  );
  const reader = withUnsaved(state, unsaved);
  const finder = new SeriesFinder({ needed: range, devices: ids });
  const all =
    states === undefined ? await readBesideGateway(state, () => finder.find(reader())) : allStates(devices);
  const wanted = {
    ...choice,
    ...(choice.device && { device: choice.device.flatMap((name) => idsOf(name, all, devices)) }),
  };
  const chosen =
    states === undefined
      ? chooseSeries(all, wanted, { states: allStates(devices) })
      : chooseSeries(all, { ...wanted, ...(states !== true && { metric: states }) }, { noun: "state" });
  return { chosen, devices, unsaved, reader };
}

/** Turns `tag:NAME` into the devices with that tag that have one of the series. Throws REQUEST_INVALID. */
function idsOf(name: string, series: readonly Series[], devices: ReadonlyMap<string, DeviceRow>): string[] {
  if (!isGroup(name)) return [name];
  const ids = series.map(({ device }) => device).filter((id) => devices.get(id)?.tags?.includes(tagOf(name)));
  if (ids.length > 0) return [...new Set(ids)];
  throw requestError(`No device with history has the tag "${tagOf(name)}".`);
}

/** `noun` is what the series are called. `states` are those that a user may have taken for metrics. */
export function chooseSeries(
  all: readonly Series[],
  options: { readonly device?: readonly string[]; readonly metric?: readonly string[] },
  { noun = "metric", states = [] }: { readonly noun?: string; readonly states?: readonly Series[] } = {},
): readonly Series[] {
  let series = all;
  for (const part of ["device", "metric"] as const) {
    const given = options[part];
    if (given === undefined) continue;
    const known = new Set(series.map((one) => one[part]));
    const wanted = given.flatMap((name) => {
      const forms = part === "metric" ? [...known].filter((one) => isSameMetric(one, name)) : [];
      return forms.length > 0 ? forms : name;
    });
    const unknown = wanted.find((name) => !known.has(name));
    if (states.some((one) => one[part] === unknown)) {
      const advice =
        part === "metric"
          ? `is a state. Export it with --states ${unknown}`
          : "has only states. Add --states";
      throw requestError(`"${unknown}" ${advice}.`);
    }
    if (unknown !== undefined)
      throw requestError(
        `There is no history for the ${part === "metric" ? noun : part} "${unknown}". Some that have history: ${[...known].slice(0, 8).join(", ")}.`,
      );
    series = series.filter((one) => wanted.includes(one[part]));
  }
  return series;
}
