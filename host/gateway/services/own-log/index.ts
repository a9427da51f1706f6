/** Own log: the gateway stores its log lines beside those of the devices. */
import { declareFeature } from "../../feature-api/declaration.ts";

export const ownLog = declareFeature({
  start: async ({ machine, node }) => (await import("./own-log.ts")).ownLog(machine.onLogLine, node),
});
