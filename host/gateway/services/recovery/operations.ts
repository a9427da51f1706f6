/** The operations that show automatic recovery, and turn it on or off. */
import { Type } from "typebox";
import { operation } from "../../../model/operations/operation.ts";
import { fields, NoFields, Word } from "../../../model/operations/schema-parts.ts";
import { Recovery, RecoveryPatch } from "../../../model/schemas/recovery.ts";

export const OPERATIONS = [
  operation({
    summary: "Lists the automatic recovery actions that were taken, and which kinds are enabled",
    role: "viewer",
    input: NoFields,
    output: Recovery,
    mqtt: { verb: "recovery" },
    http: { method: "GET", path: "/api/recovery", id: "getRecovery" },
    handle: (_input, { service }) => service.recovery(),
  }),
  operation({
    summary: "Turns automatic restarts on or off, and responds once the change is on disk",
    role: "operator",
    input: fields({
      ...RecoveryPatch.properties,
      device: Type.Optional(
        Type.String({ ...Word, description: "In a site, the node that owns this device responds" }),
      ),
    }),
    output: Recovery,
    mqtt: { verb: "recovery/set" },
    http: { method: "PATCH", path: "/api/recovery", id: "switchRecovery", without: ["device"] },
    handle: ({ device: _device, ...change }, { service, by }) => service.switchRecovery({ ...change, by }),
  }),
] as const;
