/** Crashes: why boards have restarted, which crashes are the same, and how healthy each release is. */
import { gauge } from "../../../io/metric-rows.ts";
import { RELEASE_FIGURES } from "../../../model/wording/crashes.ts";
import { declareFeature } from "../../feature-api/declaration.ts";
import { OPERATIONS } from "./operations.ts";

export const crashes = declareFeature({
  load: async () => (await import("./crashes.ts")).crashes,
  operations: OPERATIONS,
  metrics: [
    ...RELEASE_FIGURES.map(({ metric, help }) => gauge(metric, help, ["app", "version"])),
    gauge(
      "tardigrade_crash_occurrences",
      "How often a distinct crash has happened in a release. `tardi crashes` explains its id.",
      ["app", "version", "crash", "reason"],
    ),
  ],
});
