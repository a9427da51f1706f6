/**
 * Merges another node's row of a device into this node's, when no log has the records any more. The newer
 * version of each part wins, so the order of merges and records does not matter.
 */

import { takeAppData } from "../../../model/app-data/stored.ts";
import { takeOutputs } from "../../../model/arbiter/decisions.ts";
import { isAdapterBoot } from "../ingest/adapter-boots.ts";
import { originBy } from "./boot-clocks.ts";
import { addCorrections } from "./corrections.ts";
import { takeReplica } from "./desired-replica.ts";
import { type DeviceRow, type Stamped, setDoubts } from "./device-row.ts";
import { noteEdit } from "./edited-series.ts";
import { addForwarded, ensureLife, enterLife } from "./lives.ts";
import { takeFormulas } from "./past-settings.ts";
import { mergeWords } from "./state-codes.ts";
import { addNumbers } from "./stored-numbers.ts";
import { takeUnitChanges } from "./unit-changes.ts";
import { takeVariables } from "./variables.ts";

const FIELDS: Readonly<Record<Stamped, readonly (keyof DeviceRow)[]>> = {
  hello: [
    ...([
      "board",
      "app",
      "version",
      "reason",
      "commands",
      "arguments",
      "stopped",
      "chipId",
      "takesUpdates",
      "label",
    ] as const),
    ...(["helloBoot", "uptimeUs", "boot", "seq", "recentSessions"] as const),
  ],
  model: ["model"],
  desired: ["desired"],
  reported: ["reported"],
  pins: ["pins"],
  resources: ["resources"],
  sleep: ["sleep"],
  firmware: ["firmware"],
  edit: ["givenLabel", "isRemoved"],
  doubts: ["doubts"],
  absences: ["absences"],
  lapses: ["lapses"],
  tags: ["tags", "openTo"],
  place: ["place"],
  valueLabels: ["valueLabels"],
  isOutOfService: ["isOutOfService"],
};

/** Prepares the row for the device's first record after a gap in the run `source`. */
export function resumeRow(row: DeviceRow, told: DeviceRow, source: string): void {
  takeNewer(row, told);
  if (told.life !== row.life) return;
  for (const { origins, ...boot } of told.boots) {
    // A gateway that was alone kept one origin.
    const originMs = origins === undefined ? boot.originMs : origins[source];
    if (originMs !== undefined) originBy(row, { ...boot, originMs }, source);
  }
}

/** Merges the rows. The other node's messages then count as stored, so this log must have caught up first. */
export function mergeRow(row: DeviceRow, told: DeviceRow): void {
  const isOutdated = isErasedSince(told, row) && !isNewer(row, told, "hello");
  takeNewer(row, told);
  if (!isOutdated) addNumbers(ensureLife(row, told.life).numbers, told.numbers);
  for (const one of told.edited ?? []) noteEdit(row, one.metric, one);
  if (row.boots.length === 0) row.boots = told.boots;
  if (told.lastSeenMs > row.lastSeenMs)
    Object.assign(row, { lastSeenMs: told.lastSeenMs, heardBy: told.heardBy });
  for (const [metric, value] of Object.entries(told.values))
    if (value.timeMs > (row.values[metric]?.timeMs ?? -1)) row.values[metric] = value;
  for (const name of ["readings", "messages", "dropped", "possibleGaps", "errors"] as const)
    row.counts[name] = Math.max(row.counts[name], told.counts[name]);
}

/** In a row that version 0.3.0 has stored, only the boot counter shows that a board without a journal id was erased. */
function isErasedSince(earlier: DeviceRow, later: DeviceRow): boolean {
  return (
    earlier.life === later.life && later.helloBoot < earlier.helloBoot && !isAdapterBoot(later.helloBoot)
  );
}

function takeNewer(row: DeviceRow, told: DeviceRow): void {
  if (isNewer(row, told, "hello")) {
    // The old numbers would hide the new messages.
    if (isErasedSince(row, told)) Object.assign(row, { boots: [], numbers: [], losses: [], forwarded: [] });
    enterLife(row, told.life, told.otherLives?.at(-1)?.endedMs ?? row.lastSeenMs);
  }
  for (const kind of Object.keys(FIELDS) as Stamped[]) {
    if (!isNewer(row, told, kind)) continue;
    for (const field of FIELDS[kind])
      if (told[field] !== undefined) Object.assign(row, { [field]: told[field] });
    if (kind === "hello") {
      row.journalId = told.journalId;
      row.lifeJournalId = row.journalId;
      row.tables = told.tables;
      if (told.unfit !== undefined) row.unfit = told.unfit;
      row.takesLargeTables = told.takesLargeTables;
      row.checksSavedValues = told.checksSavedValues;
      row.programCalls = told.programCalls;
      row.sendsNoEvents = told.sendsNoEvents;
      row.revision = told.revision;
    }
    if (kind === "sleep" && told.sleep === undefined) delete row.sleep;
    if (kind === "doubts") setDoubts(row, told.doubts);
    const stamp = told.stamps?.[kind];
    if (stamp !== undefined) row.stamps = { ...row.stamps, [kind]: stamp };
  }
  takeReplica(row, told.replica);
  takeOutputs(row, told.outputs);
  takeVariables(row, told.variables);
  takeAppData(row, told.appData);
  takeUnitChanges(row, told);
  if (told.hasStateLosses) row.hasStateLosses = true;
  takeFormulas(row, told.formulas);
  if (told.memberships && (told.memberships.at(-1)?.untilMs ?? 0) > (row.memberships?.at(-1)?.untilMs ?? 0))
    row.memberships = told.memberships;
  addCorrections(row, told.corrections);
  if (told.stateWords !== undefined) row.stateWords = mergeWords(row.stateWords, told.stateWords);
  row.lastCommandId = Math.max(row.lastCommandId, told.lastCommandId);
  addForwarded(ensureLife(row, told.life), told.forwarded);
}

function isNewer(row: DeviceRow, told: DeviceRow, kind: Stamped): boolean {
  const [own = "", other = ""] = [row.stamps?.[kind], told.stamps?.[kind]];
  if (own !== "" || other !== "") return other > own;
  // What a gateway stored while it was alone has no stamp.
  if (kind === "hello") return told.helloBoot > row.helloBoot;
  if (kind === "desired" || kind === "reported") return told[kind].version > row[kind].version;
  if (kind === "pins") return row.pins.length === 0;
  return row[kind === "edit" ? "givenLabel" : kind] === undefined;
}
