/** Own log: the gateway stores its log lines beside those of the devices. */

import type { Dispose, LogLine } from "../../../io/seams.ts";
import { declareFeature } from "../../feature-api/declaration.ts";

export const ownLog = declareFeature({
  start: async ({ node }, machine: { onLogLine(listener: (line: LogLine) => void): Dispose }) =>
    (await import("./own-log.ts")).ownLog(machine.onLogLine, node),
});
