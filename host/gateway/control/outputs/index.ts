/** Outputs: who has decided each value that can be set, and overrides for a time. */
import { Type } from "typebox";
import { LIMITS } from "../../../../protocols/table.ts";
import { knownDevice } from "../../../model/known-device.ts";
import { AT_OWNER } from "../../../model/operations/call.ts";
import { operation } from "../../../model/operations/operation.ts";
import {
  AnyValue,
  fields,
  OfDevice,
  oneOf,
  TimeMs,
  valuesByName,
  Word,
} from "../../../model/operations/schema-parts.ts";
import { OVERRIDE_SECONDS_MAX, RANKS, SOURCES, STATUSES } from "../../../model/service/outputs.ts";
import { declareFeature } from "../../feature-api/declaration.ts";

const Decision = Type.Object({
  value: AnyValue,
  by: Type.String({ description: "Who has decided" }),
  source: oneOf(SOURCES),
  rank: oneOf(RANKS),
  atMs: TimeMs("When it was decided"),
  untilMs: Type.Optional(TimeMs("When it ends")),
  isEnforced: Type.Optional(Type.Boolean({ description: "Changes at the device are undone" })),
});

const Outputs = Type.Object(
  {
    outputs: Type.Array(
      Type.Object({
        state: Type.String(),
        decision: Decision,
        next: Type.Optional(
          Type.Object({ value: AnyValue, atMs: TimeMs("When the output gets this value") }),
        ),
        reported: Type.Optional(AnyValue),
        status: oneOf(STATUSES),
        overruled: Type.Array(Decision, { description: "Recent decisions for another value that have lost" }),
        problem: Type.Optional(Type.String()),
      }),
    ),
  },
  { title: "Outputs" },
);

export const outputs = declareFeature({
  load: async () => (await import("./outputs.ts")).outputs,
  operations: [
    operation({
      summary: "Returns who has decided each of a device's outputs, until when, and who was overruled",
      role: "viewer",
      limited: "device",
      input: OfDevice,
      output: Outputs,
      mqtt: { verb: "outputs" },
      http: {
        method: "GET",
        path: "/api/devices/:id/outputs",
        id: "listOutputs",
        check: ({ device }, service) => knownDevice(service, device),
      },
      atOwner: AT_OWNER,
      handle: ({ device }, { service }) => ({ outputs: service.outputs(device) }),
    }),
    operation({
      summary: "Sets outputs for a time, in which only an interlock or a person can change them",
      role: "operator",
      limited: "device",
      input: fields({
        device: Word,
        values: valuesByName(AnyValue),
        forSeconds: Type.Integer({ minimum: 1, maximum: OVERRIDE_SECONDS_MAX }),
      }),
      output: Outputs,
      mqtt: { verb: "output/override" },
      http: { method: "POST", path: "/api/devices/:id/outputs/override", id: "overrideOutputs" },
      atOwner: AT_OWNER,
      handle: async ({ device, values, forSeconds }, { service, by }) => ({
        outputs: await service.overrideOutputs(device, values, { forSeconds, by }),
      }),
    }),
    operation({
      summary: "Ends the overrides of outputs early",
      role: "operator",
      limited: "device",
      input: fields({
        device: Word,
        states: Type.Array(Word, { minItems: 1, maxItems: LIMITS.LARGE_SHADOW_ENTRIES_MAX }),
      }),
      output: Outputs,
      mqtt: { verb: "output/release" },
      http: { method: "POST", path: "/api/devices/:id/outputs/release", id: "releaseOutputs" },
      atOwner: AT_OWNER,
      handle: async ({ device, states }, { service }) => ({
        outputs: await service.releaseOutputs(device, states),
      }),
    }),
    operation({
      summary: "Resets a board's switches that have tripped, which leaves them off",
      role: "operator",
      limited: "device",
      input: fields({
        device: Word,
        states: Type.Array(Word, { minItems: 1, maxItems: LIMITS.SHADOW_ENTRIES_MAX }),
      }),
      output: Outputs,
      mqtt: { verb: "output/reset" },
      http: { method: "POST", path: "/api/devices/:id/outputs/reset", id: "resetOutputs" },
      atOwner: AT_OWNER,
      handle: async ({ device, states }, { service }) => ({
        outputs: await service.resetOutputs(device, states),
      }),
    }),
  ] as const,
});
