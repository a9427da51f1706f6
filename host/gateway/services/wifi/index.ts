/** Wi-Fi changes: the gateway carries encrypted settings from an admin to a board. */
import { declareFeature } from "../../feature-api/declaration.ts";
import { OPERATIONS } from "./operations.ts";

export const wifiChanges = declareFeature({
  operations: OPERATIONS,
  start: async () => (await import("./relay.ts")).openWifiRelay,
});
