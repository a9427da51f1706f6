/**
 * The reviewed list of results that a version has corrected. An entry stays only if the old result was wrong, and only
 * while its version is compared by default. That is the last release, and 0.5.0 for the short stories.
 *
 * An entry tests as narrowly as it can, because all that it matches is hidden. It may allow a new kind of alert, but never
 * a whole kind of missing actions or alerts.
 */
import { DOOR, IRON, MINUTE } from "./cast.ts";
import { ROWS } from "./imports.ts";
import { type Correction, TOLERANCE_MS, topicOf } from "./judge.ts";
import { GATEWAY, type Story } from "./story.ts";
import type { Trace } from "./trace.ts";

export const CORRECTIONS: readonly Correction[] = [
  {
    since: "0.6.0",
    why: "An import mixed the rows of several sensors into one series.",
    matches: ({ device }, { story, newer }) => {
      const { sensors = [] } = story.imports?.find(({ name }) => name === device) ?? {};
      const hasSeries = (sensor: string): boolean =>
        newer.some(
          (one) =>
            one.device === device &&
            one.subject.includes(sensor) &&
            one.what.startsWith(`${ROWS / sensors.length} `),
        );
      return sensors.length > 0 && sensors.every(hasSeries);
    },
  },
  {
    since: "0.7.0",
    why: "Nobody was told that a plug had restarted during the gateway's outage, and was switched on again.",
    matches: ({ only, device, subject, what, atMs }, played) =>
      only === "newer" &&
      device === IRON &&
      `${subject} ${what}` === "OUTPUT_UNCERTAIN opens as warning" &&
      played.story.steps.some((step) => step.device === IRON && step.kind === "on") &&
      [played.older, played.newer].every((trace) =>
        trace.some((one) => one.device === IRON && one.what === "ON" && Math.abs(one.atMs - atMs) < MINUTE),
      ),
  },
  {
    since: "0.7.0",
    why: "Zigbee2MQTT was no device, so nobody was told when it stayed dead after a restart.",
    // No story's bridge fails, so an alert about it would be a false one.
    matches: ({ only, kind, device }) =>
      only === "newer" && kind === "answer" && device === "zigbee2mqtt-bridge",
  },
  {
    since: "0.7.0",
    why: "An interlock relied on a state from before a gap while its load ran, and its alert was too mild to reach a person.",
    matches: (difference, { story, older, newer }) => {
      const { only, device, subject, what, atMs } = difference;
      if (subject !== "INPUT_UNCONFIRMED" || !isReadByInterlock(device, story)) return false;
      if (what.startsWith("becomes")) return only === "newer" && /warning|info/.test(what);
      const opens = (trace: Trace, severity: string): boolean =>
        trace.some(
          (one) =>
            topicOf(one) === topicOf(difference) &&
            one.what === `opens as ${severity}` &&
            Math.abs(one.atMs - atMs) <= TOLERANCE_MS,
        );
      return what.startsWith("opens") && opens(older, "info") && opens(newer, "warning");
    },
  },
  {
    since: "0.7.0",
    why: "A sensor's report in the minute after the bridge's start was ignored as its cache, if the value was unchanged.",
    matches: (difference, { story, older, newer }) => {
      const { only, device, subject, what, atMs } = difference;
      if (!device.startsWith("zigbee2mqtt-")) return false;
      const hasSame = (trace: Trace, fromMs: number): boolean =>
        trace.some(
          (one) =>
            topicOf(one) === topicOf(difference) &&
            one.what === what &&
            fromMs <= one.atMs &&
            one.atMs < atMs,
        );
      const starts = story.steps.filter((step) => step.device === GATEWAY && step.kind === "on");
      const reports = story.steps.filter((step) => step.device === device && step.kind === "measure");
      return reports.some(({ atMs: ignoredMs }, at) => {
        if (!starts.some((start) => start.atMs <= ignoredMs && ignoredMs <= start.atMs + MINUTE))
          return false;
        // The older version computes the same value from that report only at the next full minute.
        if (subject.startsWith("history"))
          return only === "newer"
            ? Math.abs(atMs - ignoredMs) < 1000
            : atMs <= ignoredMs + MINUTE && hasSame(newer, ignoredMs);
        // The older version missed the sensor until its next report.
        const isMissed = ignoredMs <= atMs && atMs <= Number(reports[at + 1]?.atMs) + TOLERANCE_MS;
        const isTooEarly =
          subject.startsWith("READING_STALE") && (only === "older" || hasSame(older, ignoredMs));
        return isMissed && (subject === "INPUT_UNCONFIRMED" || isTooEarly);
      });
    },
  },
  {
    since: "0.7.0",
    why: "An interlock trusted a state that had changed with the bridge's start, although an outdated cache looks the same.",
    matches: ({ only, kind, device, subject, atMs }, { story }) => {
      if (only !== "newer" || kind !== "alert" || device !== DOOR || !isReadByInterlock(DOOR, story))
        return false;
      const reports = story.steps.flatMap((step) =>
        step.device === DOOR && step.kind === "measure" ? step : [],
      );
      const switches = story.steps.filter((step) => step.device === GATEWAY);
      const isInDoubt = switches.some(({ kind, atMs: startMs }, at) => {
        const known = reports.findLast((one) => one.atMs < Number(switches[at - 1]?.atMs));
        const [first, ...later] = reports.filter((one) => one.atMs >= startMs);
        if (kind !== "on" || !first || first.atMs > startMs + MINUTE || first.value === known?.value)
          return false;
        // The doubt lasts until the next change.
        const endMs = later.find(({ value }) => value !== first.value)?.atMs ?? atMs;
        return first.atMs <= atMs && atMs <= endMs + TOLERANCE_MS;
      });
      return isInDoubt && (subject === "INPUT_IN_DOUBT" || subject === "INPUT_UNCONFIRMED");
    },
  },
  {
    since: "0.7.0",
    why: "Nobody was told about a plug that had lost its power while the gateway was off, and did not come back with it.",
    matches: ({ only, device, subject, what, atMs }, { story, newer }) => {
      if (only !== "newer" || subject !== "DEVICE_SILENT") return false;
      const opening = newer.findLast(
        (one) =>
          one.device === device &&
          one.subject === subject &&
          one.what.startsWith("opens") &&
          one.atMs <= atMs,
      );
      const past = story.steps.filter((step) => step.atMs <= Number(opening?.atMs));
      const count = (kind: string): number =>
        past.filter((step) => step.device === device && step.kind === kind).length;
      const start = past.findLast((step) => step.device === GATEWAY && step.kind === "on");
      const isAfterStart = Number(opening?.atMs) - Number(start?.atMs) < 2 * MINUTE;
      return /^(opens|closes)/.test(what) && isAfterStart && count("off") > count("on");
    },
  },
];

function isReadByInterlock(device: string, { settings }: Story): boolean {
  return settings.interlocks?.some((one) => String(one.while).includes(device)) === true;
}
