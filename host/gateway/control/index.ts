/** Gaps: the gateway follows what it may have missed, asks devices again, and lets a person confirm a value. */
import { Type } from "typebox";
import { AT_OWNER } from "../../model/operations/call.ts";
import { operation } from "../../model/operations/operation.ts";
import { AnyValue, fields, valuesByName, Word } from "../../model/operations/schema-parts.ts";
import { declareFeature } from "../feature-api/declaration.ts";

export const gaps = declareFeature({
  load: async () => (await import("./gaps.ts")).gaps,
  operations: [
    operation({
      summary:
        "Confirms a device's present values, or only the given ones, so that they are no longer in doubt",
      role: "operator",
      limited: "device",
      input: fields({ device: Word, values: Type.Optional(valuesByName(AnyValue)) }),
      output: Type.Object({
        confirmed: Type.Array(Type.String(), { description: "The values that were in doubt or unconfirmed" }),
      }),
      mqtt: { verb: "device/confirm" },
      http: { method: "POST", path: "/api/devices/:id/confirm", id: "confirmValues" },
      atOwner: AT_OWNER,
      handle: async ({ device, values }, { service }) => ({
        confirmed: await service.confirmValues(device, values),
      }),
    }),
  ] as const,
});
