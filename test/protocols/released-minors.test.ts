/** A board is sent only what its minor version knows, so a released message or field must keep its version. */
import { expect, test } from "vitest";
import { MESSAGES, type MessageRow } from "../../protocols/table.ts";

/** This is a record of what was released, so it is not derived from the table. */
const ADDED_BY_MINOR: Readonly<Record<number, readonly string[]>> = {
  "1": ["error.before", "hello.stopped"],
  "2": ["telemetry.histogram", "telemetry.histogramMetric"],
  "3": [
    "command.hlc",
    "commandResult.hlc",
    "drop.hlc",
    "durableAck.wallMs",
    "error.hlc",
    "event.hlc",
    "log.hlc",
    "shadow.hlc",
    "telemetry.hlc",
    "welcome.hlc",
  ],
  "4": ["welcome.minor"],
  "5": ["command.boot", "command.sinceUs", "command.untilUs"],
  "6": ["hello.chipId", "hello.label"],
  "7": ["hello.arguments"],
  "8": ["hold"],
  "9": ["hello.textArguments"],
  "10": ["resources"],
  "11": ["handshake", "sealed", "update", "updateStatus"],
  "12": ["telemetry.batchUs", "telemetry.callbackUs", "welcome.traceSeed", "welcome.traceShare"],
  "13": ["topic"],
  "14": [
    "backlog",
    "backlog.metricNames",
    "error.originMs",
    "event.originMs",
    "log.originMs",
    "telemetry.metricNames",
    "telemetry.originMs",
  ],
  "15": [
    "commandProgress",
    "event.traceparent",
    "resources.signalMinusDbm",
    "telemetry.traceparent",
    "updateStatus.repairs",
  ],
  "16": ["hello.journalId"],
  "17": [
    "resources.heapBytes",
    "resources.heapUsedBytes",
    "resources.missedTimerCalls",
    "shadow.descriptions",
  ],
  "18": ["shadow.changes", "shadow.timers"],
  "19": ["appData", "shadow.facts"],
};

test.each(Object.entries(ADDED_BY_MINOR))(
  "version 1.%s has added what it was released with",
  (minor, names) => {
    const added = MESSAGES.flatMap(({ name, since, fields }: MessageRow) => [
      { name, since },
      ...fields.map((field) => ({ name: `${name}.${field.name}`, since: field.since })),
    ]).filter(({ since }) => since === Number(minor));
    expect(added.map(({ name }) => name).sort()).toEqual(names);
  },
);
