/** What the gateway shows of a device, from its row. */

import { errorCodeOf } from "../../../../protocols/error.ts";
import type { MetricMeaning } from "../../../model/device-model.ts";
import { newSensorsOf } from "../../../model/new-sensors.ts";
import type { DeviceState, DeviceSummary, MetricSummary, Waiting } from "../../../model/service/devices.ts";
import { conflictsOf } from "./desired-replica.ts";
import { firmwareOf } from "./device-firmware.ts";
import type { DeviceRow } from "./device-row.ts";
import { declaredStatesOf, labelled, type Meanings } from "./meanings.ts";
import { shownDesired } from "./shown-desired.ts";
import { asleepUntilMs } from "./stated-sleep.ts";
import { presentMetrics } from "./unit-changes.ts";

export function summaryOf(
  row: DeviceRow,
  live: { readonly state: DeviceState; readonly duplicates: number; readonly withoutMetrics?: boolean },
  meanings: Meanings,
): DeviceSummary {
  const firmware = firmwareOf(row);
  const newSensors = newSensorsOf(row);
  const untilMs = asleepUntilMs(row);
  return {
    id: row.id,
    state: live.state,
    board: row.board,
    app: row.app,
    version: row.version,
    boot: row.boot,
    seq: row.seq,
    lastSeenMs: row.lastSeenMs,
    ...(untilMs !== undefined && { asleepUntilMs: untilMs }),
    metrics: live.withoutMetrics ? [] : metricsOf(row, meanings),
    ...modelOf(row),
    ...statesOf(row, meanings),
    ...(Object.keys(row.reported.entries).length > 0 && { reported: row.reported.entries }),
    ...doubtsOf(row),
    ...(newSensors.length > 0 && { newSensors }),
    commands: row.commands,
    ...(row.reported.labels && { commandLabels: row.reported.labels.commands }),
    ...(row.arguments.length > 0 ? { arguments: row.arguments } : {}),
    ...(row.appData?.forms?.list.length ? { forms: row.appData.forms.list } : {}),
    ...totalsOf(row),
    ...stoppedOf(row),
    ...(row.takesLargeTables && { takesLargeTables: true }),
    ...(row.revision !== undefined && { revision: row.revision }),
    ...(row.checksSavedValues && { checksSavedValues: true }),
    ...(row.programCalls !== undefined && { programCalls: row.programCalls }),
    ...(row.chipId ? { chipId: row.chipId } : {}),
    ...labelOf(row),
    ...(row.tags?.length ? { tags: row.tags } : {}),
    ...closedTagsOf(row),
    ...(row.place ? { place: row.place } : {}),
    ...(row.isOutOfService && { isOutOfService: true }),
    ...(row.resources ? { resources: row.resources } : {}),
    ...(firmware && { firmware }),
    pins: row.pins,
    counts: { ...row.counts, duplicates: live.duplicates },
  };
}

function closedTagsOf({ tags = [], openTo }: DeviceRow): Pick<DeviceSummary, "closedTags"> {
  const closedTags = openTo && tags.filter((tag) => !openTo.includes(tag));
  return closedTags?.length ? { closedTags } : {};
}

/** Returns the name that a user has given, or else the device's own, unless the id spells exactly that. */
export function labelOf({ id, givenLabel, label }: DeviceRow): { readonly label?: string } {
  if (givenLabel) return { label: givenLabel };
  return label && !id.endsWith(label) ? { label } : {};
}

function doubtsOf({ doubts }: DeviceRow): Pick<DeviceSummary, "doubts"> {
  const all = Object.entries(doubts ?? {}).map(([name, { reason }]) => ({ name, reason }));
  return all.length === 0 ? {} : { doubts: all };
}

function totalsOf(row: DeviceRow): Pick<DeviceSummary, "totals" | "inherited"> {
  const { totals, replacement } = row.appData ?? {};
  const list = totals && totals.life === row.life && totals.version === row.version ? totals.list : [];
  const inherited = (replacement && replacement.life === row.life ? replacement.values : []).map(
    ({
      table: _a,
      isPlainState: _b,
      isCount: _c,
      ticket: _d,
      isWanted: _e,
      found: _f,
      change: _g,
      formerName: _h,
      ...view
    }) => view,
  );
  return {
    ...(list.length > 0 && { totals: list.map(({ name, value, unit }) => ({ name, value, unit })) }),
    ...(inherited.length > 0 && { inherited }),
  };
}

function stoppedOf({ stopped }: DeviceRow): Pick<DeviceSummary, "stopped"> {
  return stopped ? { stopped: errorCodeOf(stopped) ?? String(stopped) } : {};
}

function modelOf(row: DeviceRow): Omit<NonNullable<DeviceRow["model"]>, "metrics"> {
  const { metrics: _, switches: _switches, ...rest } = row.model ?? {};
  const events = row.valueLabels && row.model?.events?.map((event) => labelled(event, row, event.name));
  return events === undefined ? rest : { ...rest, events };
}

/** Returns the declared states, and those others that have been given a meaning. */
function statesOf(row: DeviceRow, meanings: Meanings): Pick<DeviceSummary, "states"> {
  const declared = new Set(declaredStatesOf(row)?.map(({ name }) => name));
  const states = [...new Set([...declared, ...Object.keys(row.reported.entries)])]
    .map((name) => meanings.ofState(row, name))
    .filter(
      (state) => declared.has(state.name) || (state.class ?? state.label ?? state.isReadOnly) !== undefined,
    );
  return states.length === 0 ? {} : { states };
}

/** Those of the newest hello in its order, with the newest reading; then what older apps measured. */
function metricsOf(row: DeviceRow, meanings: Meanings): MetricSummary[] {
  const listed = presentMetrics(row);
  const names = new Set(listed.map((metric) => metric.name));
  const fields = new Map(
    row.model?.metrics.map(({ name, field }) => [name, field === undefined ? {} : { field }]),
  );
  const summary = (name: string, unit: string): MetricSummary => ({
    name,
    unit,
    ...fields.get(name),
    ...shownMeaning(meanings.ofMetric(row, name, unit), row),
    ...newest(row, name),
  });
  const metrics = listed.map(({ name, unit }) => summary(name, unit));
  for (const [name, { unit }] of Object.entries(row.values)) {
    if (!names.has(name)) metrics.push(summary(name, unit));
  }
  return metrics;
}

/** A board's plain measurement is listed without a kind. */
function shownMeaning(meaning: MetricMeaning, { model }: DeviceRow): MetricMeaning {
  return model === undefined &&
    meaning.kind === "measurement" &&
    (meaning.class ?? meaning.label) === undefined
    ? {}
    : meaning;
}

function newest(row: DeviceRow, name: string): { readonly value?: number; readonly timeMs?: number } {
  const known = row.values[name];
  return known === undefined ? {} : { value: known.value, timeMs: known.timeMs };
}

/** The retained JSON of `tardi/<site>/<device>`. */
export function stateJson(row: DeviceRow, state: DeviceState, waiting?: Waiting): string {
  return JSON.stringify({
    state,
    ...stoppedOf(row),
    board: row.board,
    app: row.app,
    version: row.version,
    metrics: row.values,
    ...shownDesired(row),
    reported: row.reported.entries,
    ...conflictsOf(row),
    desiredVersion: row.desired.version,
    reportedVersion: row.reported.version,
    boot: row.boot,
    seq: row.seq,
    lastSeen: row.lastSeenMs,
    asleepUntil: asleepUntilMs(row),
    waiting,
  });
}

/**
 * Returns a device's label, with its id unless the label spells it, as "Tank 2" does for tank-2. The row of a
 * rule about the whole site has an empty id.
 */
export function nameOf({ id, givenLabel, label }: DeviceRow): string {
  const called = givenLabel || label;
  if (!called || id.endsWith(called)) return id || "The site";
  return called.toLowerCase().replaceAll(" ", "-") === id ? called : `${called} (${id})`;
}
