/**
 * Turns a device's reports, each of which has all of its states, into points for those that have changed.
 *
 * The nodes of a site apply each other's runs in any order, and must still store the same points. So a report
 * is compared only with the one before it in the same run. After a hello it is stored whole, because another
 * node may have served the device in between. Readers skip the points that repeat a value.
 *
 * A board's late changes (late-states.ts) lie between two of its reports, and a power cut may have taken the last of
 * them. So the report that follows them is stored whole too.
 *
 *   gateway/last-reports/DEVICE   JSON: the last report of each recent run
 */

import type { DeviceReadings } from "../../../store/history/recent.ts";
import { DAY_MS, seriesOfState } from "../../../store/history/streams.ts";
import type { StateTransaction } from "../../../store/state-store.ts";
import { hasBacklog } from "../ingest/session.ts";
import type { Positioned } from "./apply-message.ts";
import { decodeJson, encodeJson } from "./checkpoint.ts";
import { type DeviceRow, entriesOf } from "./device-row.ts";
import { ABSENT_CODE, codeOf, keepWords } from "./state-codes.ts";
import { pointsOfChange } from "./state-texts.ts";
import { isVariable } from "./variables.ts";

const PREFIX = "gateway/last-reports/";
/** The next report of a run that has been forgotten is stored whole. */
const RUNS_MAX = 4;
/** A report is stored whole after this time, so that a state which never changes outlives the retention. */
const WHOLE_EVERY_MS = 30 * DAY_MS;

interface LastReport {
  readonly source?: string | undefined;
  readonly wholeMs: number;
  readonly codes: Readonly<Record<string, number>>;
}

function forgetsLastReport({ body, source, context }: Positioned): boolean {
  if (body.type === "hello") return source !== undefined || hasBacklog(body.hello);
  return body.type === "message" && "state" in body.message && context?.isBacklog === true;
}

/** Adds the points of a record to `points`. They have the record's time. */
export function recordStates(
  transaction: StateTransaction,
  row: DeviceRow,
  record: Positioned,
  points: DeviceReadings[],
): void {
  const { body, source, wallMs } = record;
  const report = body.type === "message" && body.message.kind === "shadow" ? body.message : undefined;
  if (report === undefined && !forgetsLastReport(record)) return;
  if (row.stateWords === undefined && !report?.entries.length) return;
  const key = PREFIX + row.id;
  const reports = (decodeJson(transaction.get(key)) ?? []) as LastReport[];
  const others = reports.filter((one) => one.source !== source);
  if (report === undefined) {
    if (others.length < reports.length) transaction.put(key, encodeJson(others));
    return;
  }
  const last = reports.find(
    (one) => one.source === source && Math.abs(wallMs - one.wholeMs) < WHOLE_EVERY_MS,
  );
  row.stateWords ??= {};
  const codes: Record<string, number> = {};
  const readings: DeviceReadings["readings"][number][] = [];
  for (const [state, value] of Object.entries(entriesOf(report.entries))) {
    const code = codeOf(value);
    if (last?.codes[state] !== code) {
      if (!keepWords(row.stateWords, state, [value])) continue;
      readings.push(...pointsOfChange(state, value, wallMs));
    }
    codes[state] = code;
  }
  for (const state of Object.keys(last?.codes ?? row.stateWords))
    if (!Object.hasOwn(codes, state) && !isVariable(row.reported, state))
      readings.push({ metric: seriesOfState(state), timeMs: wallMs, value: ABSENT_CODE });
  if (readings.length === 0) return;
  const next = { source, wholeMs: last?.wholeMs ?? wallMs, codes };
  transaction.put(key, encodeJson([...others, next].slice(-RUNS_MAX)));
  points.push({ device: row.id, readings });
}
