/** Shadows: the settings that a device should have, and those that it reports. */
import { Type } from "typebox";
import { knownDevice } from "../../../model/known-device.ts";
import { AT_OWNER } from "../../../model/operations/call.ts";
import { operation } from "../../../model/operations/operation.ts";
import { Count, fields, OfDevice, Word } from "../../../model/operations/schema-parts.ts";
import { DESIRED_ROUTE, DesiredChange, Enforce, Shadow } from "../../../model/schemas/shadows.ts";
import type { ShadowView } from "../../../model/service/shadows.ts";
import { declareFeature } from "../../feature-api/declaration.ts";

const OPERATIONS = [
  operation({
    summary: "Returns a device's desired and reported settings",
    role: "viewer",
    limited: "device",
    input: OfDevice,
    output: Shadow,
    mqtt: { verb: "shadow/get" },
    http: {
      method: "GET",
      path: "/api/devices/:id/shadow",
      id: "getShadow",
      summary: "Returns a device's desired and reported settings; the ETag is their version",
      check: ({ device }, service) => knownDevice(service, device),
      etag: ({ version }: ShadowView) => version,
    },
    atOwner: AT_OWNER,
    handle: ({ device }, { service }) => service.shadow(device),
  }),
  operation({
    summary: "Changes a device's desired settings, and responds once the change is on disk",
    role: "operator",
    limited: "device",
    input: fields({
      device: Word,
      desired: DesiredChange,
      ifVersion: Type.Optional(Count),
      enforce: Enforce,
      yieldToAutomations: Type.Optional(
        Type.Boolean({ description: "Leave a value as it is if an automation has decided it" }),
      ),
    }),
    output: Shadow,
    mqtt: { verb: "shadow/set" },
    http: {
      method: "PATCH",
      path: "/api/devices/:id/shadow",
      id: "patchShadow",
      body: DESIRED_ROUTE.body,
      without: ["ifVersion"],
      fields: {
        ...DESIRED_ROUTE.fields,
        "if-match": Type.Optional(
          Type.String({
            pattern: '^(\\*|[0-9]{1,10}|"[0-9]{1,10}")$',
            description: "Apply the change only if the desired settings still have this version",
          }),
        ),
      },
      headers: ["if-match"],
      toInput: ({ "if-match": match = "*", ...rest }) =>
        match === "*" ? rest : { ...rest, ifVersion: Number(match.replaceAll('"', "")) },
      etag: ({ version }: ShadowView) => version,
    },
    atOwner: AT_OWNER,
    handle: ({ device, desired, ...options }, { service, by }) =>
      service.setDesired(device, desired, { ...options, by }),
  }),
] as const;

export const shadows = declareFeature({
  load: async () => (await import("./shadows.ts")).shadows,
  operations: OPERATIONS,
});
