/** The gauges that a gateway and a fleet server have for a crash report. observe/service-metrics.ts sets them. */
import { gauge, type MetricRow } from "../../io/metric-rows.ts";
import { RELEASE_FIGURES } from "../wording/crashes.ts";

export const CRASH_METRICS: readonly MetricRow[] = [
  ...RELEASE_FIGURES.map(({ metric, help }) => gauge(metric, help, ["app", "version"])),
  gauge(
    "tardigrade_crash_occurrences",
    "How often a distinct crash has happened in a release. `tardi crashes` explains its id.",
    ["app", "version", "crash", "reason"],
  ),
];
