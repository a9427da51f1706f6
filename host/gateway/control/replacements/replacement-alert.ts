/** Names the values of a replaced board that wait for a person, or that could not be restored. */
import type { Inherited } from "../../../model/app-data/stored.ts";
import type { DeviceRow } from "../../data/state/device-row.ts";
import { nameOf } from "../../data/state/summary.ts";
import type { AlertParts } from "../alert-parts.ts";

const PROBLEMS_SHOWN = 4;

export function raiseReplacementAlert(
  { findings, alerting }: AlertParts,
  row: DeviceRow,
  values: readonly Inherited[],
  loads: "free" | "waiting" | "overdue",
): void {
  if (!alerting.site.records.isLoaded) return;
  const key = `replacement ${row.id}`;
  const open = values.filter(({ isAsked, problem }) => isAsked || problem !== undefined);
  if (open.length === 0 && loads !== "overdue") return findings.clear(key);
  const names = open.map(({ kind, name }) => `the ${kind} ${name}`).join(", ") || "settings";
  const asked = open.flatMap(({ name, isAsked }) => (isAsked ? name : []));
  const problems = open.flatMap(({ name, problem }) => (problem ? `${name}: ${problem}` : []));
  const cause = [
    ...(asked.length > 0
      ? [`The old ${asked.join(", ")} may not suit the new board, so a person must decide.`]
      : []),
    ...problems.slice(0, PROBLEMS_SHOWN),
    ...(open.length === 0 ? ["The board has not confirmed them. Check its link."] : []),
  ].join(" ");
  findings.ofSite(key, {
    code: "REPLACEMENT_INCOMPLETE",
    device: row.id,
    group: "replacement",
    summary: `The new board of ${nameOf(row)} lacks ${names} of the old one${loads === "free" ? "" : ", and drives no load meanwhile"}`,
    ofMany: "have a new board that lacks values of the old one",
    cause,
    version: `${names} ${asked}${loads === "free" ? "" : " waiting"}`,
  });
}
