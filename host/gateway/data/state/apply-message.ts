/** Applies a stored message to its device's row, and describes the change for the features. */

import { errorCodeOf } from "../../../../protocols/error.ts";
import type { Message } from "../../../../protocols/messages.generated.ts";
import { ERRORS, LOG_LEVELS, SEVERITIES } from "../../../../protocols/table.ts";
import { parseTraceparent } from "../../../../protocols/trace.ts";
import { stampMs } from "../../../core/hybrid-clock.ts";
import type { Outputs } from "../../../model/arbiter/decisions.ts";
import { keptReadings } from "../../../model/impossible-values.ts";
import type { DeviceReadings } from "../../../store/history/recent.ts";
import type { StateReader } from "../../../store/state-store.ts";
import type { Discard } from "../discard.ts";
import { isAdapterBoot } from "../ingest/adapter-boots.ts";
import { isTaken, type MessageOf, type NewestKind, type NumberedKind } from "../ingest/message-kinds.ts";
import { type LogRecord, type ShownStamp, shownStamp } from "../ingest/record.ts";
import { OTHER_CLOCK, type RecordContext } from "../ingest/record-context.ts";
import { noteAge } from "../old-values.ts";
import { describedBy, withoutLiveStates } from "./app-states.ts";
import { discardOfDamage, discardOfDrop, recordDrop } from "./board-drops.ts";
import { addBoot, type BootClock, timeOf } from "./boot-clocks.ts";
import { type DeviceError, deviceErrorOf, textOf } from "./device-error.ts";
import { firmwareIn } from "./device-firmware.ts";
import { resourcesOf } from "./device-resources.ts";
import {
  AHEAD_MS_MAX,
  applyReadings,
  applySequence,
  type DeviceRow,
  entriesOf,
  isNewest,
  readingsOf,
  stampText,
  type TimedReading,
} from "./device-row.ts";
import { withoutReplaced } from "./edited-series.ts";
import { addEstimated } from "./estimated-times.ts";
import type { Histograms } from "./histograms.ts";
import type { Interpreter } from "./interpreter.ts";
import { noteLateData } from "./late-data.ts";
import { type LateState, recordLateState } from "./late-states.ts";
import { noteAwake, noteSleep } from "./stated-sleep.ts";
import { dropRepaired, noteUnfit } from "./unfit-values.ts";
import { noteStateUnits } from "./unit-changes.ts";
import { showVariables } from "./variables.ts";

export type Positioned = LogRecord & {
  readonly offset: number;
  /** Who wrote it, and in which run, where several gateways of a site keep the history. */
  readonly gateway?: string | undefined;
  readonly source?: string | undefined;
};

/** Returns the record with its writer. It copies each field, because a spread is as slow as applying it. */
export function signed(
  record: Positioned,
  gateway: string | undefined,
  source: string | undefined,
): Positioned {
  const { device, stamp, wallMs, body, origin, context, offset } = record;
  return { device, stamp, wallMs, body, origin, context, offset, gateway, source };
}

/** A change that a record has made. The features get it after the transaction. */
export type Applied =
  | {
      readonly type: "hello" | "model" | "desired" | "replica" | "pins" | "resources" | "firmware" | "sleep";
      readonly offset: number;
      readonly row: DeviceRow;
    }
  | {
      readonly type: "reported";
      readonly offset: number;
      readonly row: DeviceRow;
      /** What this record reported. The row may have a later report of the same batch. */
      readonly entries: DeviceRow["reported"]["entries"];
      /** The states before this report. */
      readonly former: DeviceRow["reported"]["entries"];
      /** The time that the history of the states has for this report. */
      readonly reportedMs: number;
      /** A third-party device has said that the states are from an earlier time. */
      readonly isBacklog?: boolean;
    }
  /** A board has delivered a change from an outage. It is only in the history, and is no present value. */
  | (LateState & { readonly type: "lateState"; readonly offset: number; readonly row: DeviceRow })
  | {
      readonly type: "readings";
      readonly offset: number;
      readonly row: DeviceRow;
      readonly readings: readonly {
        readonly metric: string;
        readonly timeMs: number;
        readonly value: number;
      }[];
      /** The readings waited in a board's flash, so newer ones may have come before them. */
      readonly isBacklog?: boolean;
    }
  | (DeviceEvent & {
      readonly offset: number;
      readonly row: DeviceRow;
      readonly timeMs: number;
      readonly boot: number;
      readonly seq: number;
      /** The id of the trace that a third-party device has begun. */
      readonly trace?: string;
      readonly error?: DeviceError;
      readonly isBacklog?: boolean;
    })
  | { readonly type: "outputs"; readonly offset: number; readonly row: DeviceRow; readonly outputs: Outputs }
  /** The stored history of a metric has changed from that time on. */
  | {
      readonly type: "history";
      readonly offset: number;
      readonly row: DeviceRow;
      readonly metric: string;
      readonly fromMs: number;
      /** Late readings are the cause, and not a user. */
      readonly isNews: boolean;
    }
  /** A doubt about one of its values has begun or ended. */
  | { readonly type: "doubts"; readonly offset: number; readonly row: DeviceRow }
  /** Its last absence has begun or ended. */
  | { readonly type: "absences" | "lapses"; readonly offset: number; readonly row: DeviceRow }
  /** The device was edited or removed, or has returned after its removal. */
  | { readonly type: "edited"; readonly offset: number; readonly row: DeviceRow }
  | {
      readonly type: "drop";
      readonly offset: number;
      readonly row: DeviceRow;
      readonly count: number;
      /** What somebody must be told. An adapter in the gateway reports its losses itself, and has none. */
      readonly discard: Discard | undefined;
    }
  /** The message is stored, but its histogram is ignored. */
  | {
      readonly type: "invalidHistogram";
      readonly offset: number;
      readonly row: DeviceRow;
      readonly problem: string;
    };

/** What a batch of records does beside changing rows. */
export interface Effects {
  readonly state: StateReader;
  readonly touched: Set<DeviceRow>;
  readonly applied: Applied[];
  /** The readings that the writer's clock has timed, and those that no correction moves. */
  readonly readings: DeviceReadings[];
  readonly fixedReadings: DeviceReadings[];
  readonly interpreter: Interpreter;
  readonly histograms: Histograms;
}

type Apply<Kind extends Message["kind"]> = (
  row: DeviceRow,
  message: MessageOf<Kind>,
  record: Positioned,
  effects: Effects,
) => void;

const APPLY: { readonly [Kind in NumberedKind | NewestKind]: Apply<Kind> } = {
  telemetry: (row, message, record, effects) => {
    const { offset, wallMs, context } = record;
    if (!applySequence(row, message, context?.life)) return;
    const clock = effects.interpreter.bootOf(row, message, record);
    const sent = readingsOf(row, clock, message);
    const readings = record.origin === undefined ? sent : withoutReplaced(effects.state, row, sent, wallMs);
    const isFixed = context?.clock === OTHER_CLOCK;
    const isBacklog = context?.isBacklog ?? message.originMs !== undefined;
    // Copies come in any order. A node's timestamps stay as high as its clock has ever been.
    const follows = (timeMs: number): boolean =>
      record.origin === undefined ||
      (row.boot === message.boot &&
        row.seq === message.seq &&
        timeMs <= stampMs(record.stamp) + AHEAD_MS_MAX);
    applyReadings(row, readings, { wallMs, isFixed, isBacklog, follows });
    (isFixed ? effects.fixedReadings : effects.readings).push({
      device: row.id,
      readings: keptReadings(readings),
    });
    if (context?.isEstimated) noteEstimate(row, clock, readings, { context, wallMs });
    if (readings.length > 0) effects.applied.push({ type: "readings", offset, row, readings, isBacklog });
    const { state, stateValue: value, stateChanges: changes = 0, stateSinceUs } = message;
    // Ingest marks a change from before the board's last hello. The reports have all later ones.
    if (state !== undefined && value !== undefined && isBacklog) {
      const timeMs = timeOf(clock, message);
      const fromMs = timeOf(clock, { ...message, uptimeUs: stateSinceUs ?? message.uptimeUs });
      const skipped = changes > 1 ? ({ kind: "skipped", fromMs, toMs: timeMs, changes } as const) : undefined;
      const late = { state, value, timeMs, skipped };
      if (recordLateState(row, late, wallMs, isFixed ? effects.fixedReadings : effects.readings))
        effects.applied.push({ type: "lateState", offset, row, ...late });
    }
    const problem = effects.histograms.apply(row, message, { offset, clock });
    if (problem !== undefined) effects.applied.push({ type: "invalidHistogram", offset, row, problem });
  },
  drop: (row, message, { offset, context, wallMs }, effects) => {
    if (!applySequence(row, message, context?.life)) return;
    row.counts.dropped += message.readings;
    const arrival = { wallMs, isBacklog: context?.isBacklog === true };
    const discard = isAdapterBoot(message.boot) ? undefined : discardOfDrop(row, message, arrival);
    // A C program's states do not pass through its queue.
    if (discard && message.refusedCalls === undefined)
      recordDrop(row, discard, wallMs, effects.fixedReadings);
    effects.applied.push({ type: "drop", offset, row, count: message.readings, discard });
  },
  event: applyWords,
  log: applyWords,
  error: applyWords,
  shadow: (row, report, { offset, source, stamp, wallMs, context }, effects) => {
    if (source !== undefined && !isNewest(row, "reported", stamp)) return;
    if (stampText(stamp) > (row.stamps?.hello ?? "")) delete row.isReportStale;
    const isBacklog = context?.isBacklog === true;
    const former = row.reported.entries;
    for (const { key, value } of report.entries)
      if (!isBacklog || value !== row.reported.entries[key]) noteAge(row, key, isBacklog);
    row.reported = {
      version: report.version,
      entries: entriesOf(report.entries),
      ...describedBy(report, row),
    };
    // An earlier version has stored the report as the board sent it.
    if (row.stopped) row.reported = withoutLiveStates(row.reported);
    noteStateUnits(row, wallMs);
    dropRepaired(row, report);
    showVariables(row);
    effects.applied.push({
      type: "reported",
      offset,
      row,
      entries: row.reported.entries,
      former,
      reportedMs: Math.floor(wallMs),
      isBacklog,
    });
  },
  pinStatus: (row, { pins }, { offset, source, stamp }, effects) => {
    if (source !== undefined && !isNewest(row, "pins", stamp)) return;
    row.pins = pins;
    effects.applied.push({ type: "pins", offset, row });
  },
  resources: (row, message, { offset, source, stamp, wallMs }, effects) => {
    if (source !== undefined && !isNewest(row, "resources", stamp)) return;
    row.resources = resourcesOf(message, wallMs);
    noteAwake(row, wallMs);
    effects.applied.push({ type: "resources", offset, row });
  },
  updateStatus: (row, status, { offset, source, stamp }, effects) => {
    if (source !== undefined && !isNewest(row, "firmware", stamp)) return;
    row.firmware = firmwareIn(status);
    effects.applied.push({ type: "firmware", offset, row });
  },
  sleep: (row, request, { offset, source, stamp, wallMs }, effects) => {
    if (source !== undefined && !isNewest(row, "sleep", stamp)) return;
    noteSleep(row, request, wallMs, source !== undefined && (row.stamps?.hello ?? "") > stampText(stamp));
    effects.applied.push({ type: "sleep", offset, row });
  },
  // Answered, and never stored.
  commandResult: () => undefined,
  commandProgress: () => undefined,
  appData: () => undefined,
  // Relayed, and never stored.
  topic: () => undefined,
};

export function applyMessage(row: DeviceRow, message: Message, record: Positioned, effects: Effects): void {
  if (isTaken(message, "numbered") || isTaken(message, "newest"))
    APPLY[message.kind](row, message as never, record, effects);
}

/** Marks the readings, and keeps the boot's origin for whoever stores the rest of its messages. */
function noteEstimate(
  row: DeviceRow,
  start: BootClock,
  readings: readonly TimedReading[],
  { context: { life, clock }, wallMs }: { readonly context: RecordContext; readonly wallMs: number },
): void {
  const { boot } = start;
  for (const { timeMs } of readings) addEstimated(row, { life, clock, boot, fromMs: timeMs, toMs: timeMs });
  if (life === row.life && !isAdapterBoot(boot) && !row.boots.some((one) => one.boot === boot))
    addBoot(row, { ...start, isEstimated: true, ...(clock !== OTHER_CLOCK && { mappedMs: wallMs }) });
}

function applyWords(
  row: DeviceRow,
  message: MessageOf<"event" | "log" | "error">,
  { offset, stamp, source, context, wallMs }: Positioned,
  effects: Effects,
): void {
  if (!applySequence(row, message, context?.life)) return;
  if (message.kind === "error") row.counts.errors += 1;
  if (message.kind === "error" && message.code === ERRORS.SAVED_VALUE_UNFIT.number)
    noteUnfit(row, message.component, message.boot, context?.life);
  const timeMs = timeOf(effects.interpreter.bootOf(row, message, { context, source }), message);
  if (message.kind === "error" && message.code === ERRORS.BACKLOG_DAMAGED.number)
    recordDrop(row, discardOfDamage(row.id, timeMs), timeMs, effects.fixedReadings);
  if (message.kind === "event") noteLateData(row, timeMs, wallMs);
  const error = message.kind === "error" ? { error: deviceErrorOf(message, stamp) } : {};
  const { boot, seq } = message;
  const backlog = (context?.isBacklog ?? message.originMs !== undefined) && { isBacklog: true };
  const trace = "traceparent" in message && parseTraceparent(message.traceparent)?.traceId;
  effects.applied.push({
    offset,
    row,
    timeMs,
    boot,
    seq,
    ...eventOf(message, stamp),
    ...(trace && { trace }),
    ...error,
    ...backlog,
  });
}

/** An event, log line or error record in words. */
export interface DeviceEvent extends ShownStamp {
  readonly type: "event" | "log" | "error";
  readonly severity: string;
  readonly name: string;
  readonly text?: string;
  readonly value?: boolean | number | string;
  readonly code?: number;
  readonly count?: number;
}

/** `stamp` is the one of the log's record. */
export function eventOf(
  message: Extract<Message, { kind: "event" | "log" | "error" }>,
  stamp: bigint,
): DeviceEvent {
  const shown = shownStamp(message.hlc, stamp);
  switch (message.kind) {
    case "event": {
      const severity = SEVERITIES[message.severity] ?? "info";
      const value = message.value === undefined ? {} : { value: message.value };
      return { type: "event", severity, name: message.name, ...value, ...shown };
    }
    case "log": {
      const severity = LOG_LEVELS[message.level] ?? "info";
      return { type: "log", severity, name: "log", text: message.text, ...shown };
    }
    case "error":
      return {
        type: "error",
        severity: SEVERITIES[message.severity] ?? "error",
        name: errorCodeOf(message.code) ?? String(message.code),
        text: textOf(message),
        code: message.code,
        count: message.count,
        ...shown,
      };
  }
}
