/** Replacements: a new board gets the settings and totals of the old one, and a person decides about calibrations. */
import { Type } from "typebox";
import { AT_OWNER } from "../../../model/operations/call.ts";
import { operation } from "../../../model/operations/operation.ts";
import { fields, oneOf, Word } from "../../../model/operations/schema-parts.ts";
import { declareFeature } from "../../feature-api/declaration.ts";

export const replacements = declareFeature({
  load: async () => (await import("./replacements.ts")).replacements,
  operations: [
    operation({
      summary: "Takes over a replaced board's values that wait for a person, or keeps those of the new board",
      role: "operator",
      input: fields({
        device: Word,
        use: oneOf(["old", "new"]),
        names: Type.Optional(Type.Array(Word, { minItems: 1, maxItems: 128 })),
      }),
      output: Type.Object({
        settled: Type.Array(Type.String(), { description: "The names of the values that it has applied to" }),
      }),
      mqtt: { verb: "device/replacement" },
      http: { method: "POST", path: "/api/devices/:id/replacement", id: "settleReplacement" },
      atOwner: AT_OWNER,
      handle: async ({ device, use, names }, { service }) => ({
        settled: await service.settleReplacement(device, use, names),
      }),
    }),
  ] as const,
});
