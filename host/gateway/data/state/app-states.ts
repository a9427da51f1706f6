/** Works out which states a device's row shows, and what its app has said about them. */

import type { AppTables } from "../../../../protocols/large-tables.ts";
import type { Hello, Shadow, Value } from "../../../../protocols/messages.generated.ts";
import { versionWithRevision } from "../../../../protocols/revision.ts";
import {
  type AppLabels,
  eventsIn,
  labelsIn,
  statesDescribedIn,
  stoppedReport,
} from "../../../../protocols/state-descriptions.ts";
import { LIMITS } from "../../../../protocols/table.ts";
import type { StateModel } from "../../../model/device-model.ts";
import type { MetricNames } from "../ingest/record-context.ts";
import { interned } from "../interned.ts";
import { declaredMetrics } from "./unit-changes.ts";

export interface ReportedStates {
  readonly version: number;
  readonly entries: Readonly<Record<string, Value>>;
  /** The states that a board's app has described. */
  readonly states?: readonly StateModel[];
  /** The states that the gateway keeps. */
  readonly variables?: readonly StateModel[];
  readonly labels?: AppLabels;
  /** The events that a board's app can send, if it has listed them. */
  readonly events?: readonly string[];
}

/** What this needs of a device's row. */
interface Row extends Pick<Hello, "app" | "version" | "stopped"> {
  readonly revision?: string | undefined;
  readonly tables?: AppTables | undefined;
  readonly programCalls?: string | undefined;
  readonly reported: ReportedStates;
  readonly desired: Pick<ReportedStates, "entries">;
  readonly commands: readonly string[];
  readonly helloBoot: number;
  readonly boots: readonly { readonly boot: number; readonly metrics: MetricNames }[];
}

export function describedBy(report: Shadow, row: Row): Pick<ReportedStates, "states" | "labels" | "events"> {
  // A stopped app describes nothing, but its states keep their labels and ranges.
  const known = row.tables ?? (row.stopped ? row.reported : undefined);
  if (known === undefined && report.descriptions === undefined) return {};
  const described = statesDescribedIn(report, known?.states);
  const metrics = declaredMetrics(row);
  const labels = known?.labels ?? labelsIn(report.descriptions, metrics, row.commands);
  const states = interned(described.map((state) => ({ ...state, kind: "state" as const })));
  // A C program can send any event.
  const events =
    row.programCalls === undefined ? (known?.events ?? eventsIn(report.descriptions)) : undefined;
  return { states, ...(labels && { labels }), ...(events && { events: interned(events) }) };
}

/** Returns whether a state has a value while the app is stopped, because it is the gateway's or a C program's. */
export function outlastsApp({ states, variables }: ReportedStates, name: string): boolean {
  const isNamed = (one: StateModel): boolean => one.name === name;
  return Boolean(variables?.some(isNamed) || states?.find(isNamed)?.isOfProgram);
}

/** Returns what is true while the app is stopped (ingest/stopped-apps.ts). */
export function withoutLiveStates(reported: ReportedStates): ReportedStates {
  const safe = stoppedReport(reported.states).entries.map(({ key, value }) => [key, value]);
  const live = Object.entries(reported.entries).filter(([name]) => outlastsApp(reported, name));
  return { ...reported, entries: Object.fromEntries([...safe, ...live]) };
}

export function isSameApp(row: Row | undefined, { app, version }: Hello): boolean {
  return row?.app === app && versionWithRevision(row) === version;
}

/** A device keeps the desired values that it has when it goes back to a smaller app. */
export function desiredKeysMax(row: Row | undefined): number {
  const limit = row?.tables ? LIMITS.LARGE_SHADOW_ENTRIES_MAX : LIMITS.SHADOW_ENTRIES_MAX;
  return Math.max(limit, Object.keys(row?.desired.entries ?? {}).length);
}
