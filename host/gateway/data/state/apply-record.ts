/** What one record of the log does to its device's row. */

import { takeAppData } from "../../../model/app-data/stored.ts";
import { takeOutputs } from "../../../model/arbiter/decisions.ts";
import { isAdapterBoot } from "../ingest/adapter-boots.ts";
import { lifeAfter } from "../ingest/life.ts";
import type { RecordBody } from "../ingest/record.ts";
import { namesInModel } from "../ingest/record-context.ts";
import { rememberSession } from "../ingest/session.ts";
import { absencePoints } from "./absence-history.ts";
import { applyMessage, type Effects, type Positioned } from "./apply-message.ts";
import { applyVariables } from "./apply-variables.ts";
import { noteRival, replicaOf, takeReplica } from "./desired-replica.ts";
import {
  applyCommand,
  applyEdit,
  applyGap,
  applyHelloRecord,
  applySequence,
  type DeviceRow,
  entriesOf,
  internedModel,
  isNewest,
  mapBoot,
  type Stamped,
  sessionOf,
  setDoubts,
  stampText,
} from "./device-row.ts";
import { enterLife, hasEnded } from "./lives.ts";
import { noteMembership, takeFormulas } from "./past-settings.ts";
import { noteLoss } from "./stated-losses.ts";
import { noteWakeUp } from "./stated-sleep.ts";
import { dropRepaired } from "./unfit-values.ts";
import { noteMetricUnits, noteStateUnits } from "./unit-changes.ts";

/** Applies a record. A site's records can arrive out of order, so the newest timestamp of each kind wins. */
export function applyRecord(row: DeviceRow, record: Positioned, effects: Effects): void {
  const { body, offset, stamp, source } = record;
  const isNews = (kind: Stamped): boolean => source === undefined || isNewest(row, kind, stamp);
  switch (body.type) {
    case "message":
      return applyMessage(row, body.message, record, effects);
    case "later":
      if (body.message.seq > 0) applySequence(row, body.message, record.context?.life);
      return;
    case "hello":
      applyHello(row, body, record, isNews("hello"));
      effects.applied.push({ type: "hello", offset, row });
      return;
    case "model": {
      const clock = row.boots.find(({ boot }) => boot === body.boot);
      if (clock !== undefined) clock.metrics = namesInModel(body.model);
      if (isNews("model")) row.model = internedModel(body.model);
      effects.applied.push({ type: "model", offset, row });
      return;
    }
    case "edit": {
      if (body.edit.variables) return applyVariables(row, body.edit.variables, record, effects);
      if (body.edit.formulas) return takeFormulas(row, [body.edit.formulas]);
      if (body.edit.doubts) {
        if (isNews("doubts")) setDoubts(row, body.edit.doubts);
        return void effects.applied.push({ type: "doubts", offset, row });
      }
      if (body.edit.absences) {
        if (isNews("absences")) row.absences = body.edit.absences;
        effects.readings.push(absencePoints(row.id, body.edit.absences));
        return void effects.applied.push({ type: "absences", offset, row });
      }
      if (body.edit.lapses) {
        if (isNews("lapses")) row.lapses = body.edit.lapses;
        return void effects.applied.push({ type: "lapses", offset, row });
      }
      noteMembership(row, body.edit, record.wallMs);
      const { replica, outputs } = body.edit;
      applyEdit(row, body.edit, isNews);
      takeReplica(row, replica && replicaOf(replica, stampText(stamp)));
      takeOutputs(row, outputs);
      dropRepaired(row);
      takeAppData(row, body.edit.appData, source === undefined);
      // Totals change all the time, and nothing waits for them.
      if (body.edit.appData?.totals) return;
      effects.applied.push(
        outputs
          ? { type: "outputs", offset, row, outputs }
          : { type: replica ? "replica" : "edited", offset, row },
      );
      return;
    }
    case "gap":
      return applyGap(row, body.gap);
    case "desired":
      if (source !== undefined) noteRival(row, body.shadow.version, stampText(stamp));
      if (!isNews("desired")) return;
      row.desired = { version: body.shadow.version, entries: entriesOf(body.shadow.entries) };
      effects.applied.push({ type: "desired", offset, row });
      return;
    case "command":
      return applyCommand(row, body.command);
    default:
  }
}

function applyHello(
  row: DeviceRow,
  body: Extract<RecordBody, { type: "hello" }>,
  record: Positioned,
  isLatest: boolean,
): void {
  const { life } = record.context ?? {};
  if (isLatest && !isAdapterBoot(body.hello.boot)) {
    noteMetricUnits(row, body.hello.metrics);
    // A row of an older version has not noted the units of its states.
    noteStateUnits(row, record.wallMs);
  }
  if (isLatest)
    enterLife(
      row,
      life ?? lifeAfter(sessionOf(row), body.hello, body.replaced, (one) => hasEnded(row, one)),
      record.wallMs,
    );
  // The boots and gaps of another life say nothing about the present one.
  else if (life !== undefined && life !== row.life)
    return rememberSession(row.recentSessions, body.hello.session);
  for (const gap of body.gaps) applyGap(row, gap);
  if (isLatest && (record.source === undefined || stampText(record.stamp) > (row.stamps?.sleep ?? "")))
    noteWakeUp(row, body.hello, record.wallMs);
  if (isLatest) applyHelloRecord(row, body, record);
  else mapBoot(row, body, record, { isSuperseded: true });
  if (record.source !== undefined) for (const gap of body.gaps) noteLoss(row, gap);
}
