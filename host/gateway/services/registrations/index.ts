/** Registrations: which board has an id, and the tags and settings that wait for a device's first connection. */
import { Type } from "typebox";
import { operationsOn } from "../../../model/operations/operation.ts";
import { NoFields, Nothing, OfDevice } from "../../../model/operations/schema-parts.ts";
import {
  BoardClaim,
  Preparation,
  Registration,
  type RegistrationService,
} from "../../../model/schemas/registrations.ts";
import { declareFeature } from "../../feature-api/declaration.ts";

const operation = operationsOn<RegistrationService>();

export const registrations = declareFeature({
  operations: [
    operation({
      summary: "Lists the provisioned boards, and what waits for devices that have not connected yet",
      role: "viewer",
      input: NoFields,
      output: Type.Object({
        registrations: Type.Array(Registration),
        expected: Type.Array(Type.String(), {
          description: "The ids that have a device password, or that the configuration names",
        }),
      }),
      mqtt: { verb: "registrations" },
      http: { method: "GET", path: "/api/registrations", id: "listRegistrations" },
      handle: async (_input, { service }) => ({
        registrations: await service.list(),
        expected: [...service.expected()],
      }),
    }),
    operation({
      summary: "Keeps tags and desired settings for a device until it connects for the first time",
      role: "operator",
      input: Preparation,
      output: Registration,
      mqtt: { verb: "device/prepare" },
      http: { method: "PATCH", path: "/api/devices/:id/registration", id: "prepareDevice" },
      handle: (change, { service, by }) => service.prepare(change, by),
    }),
    operation({
      summary: "Notes which board `tardi provision` has given an id, unless either of them is taken",
      role: "operator",
      input: BoardClaim,
      output: Registration,
      mqtt: { verb: "device/register" },
      handle: (claim, { service, by }) => service.register(claim, by),
    }),
    operation({
      summary: "Forgets a device's registration, and what waits for it",
      role: "operator",
      input: OfDevice,
      output: Nothing,
      mqtt: { verb: "device/unregister" },
      http: { method: "DELETE", path: "/api/devices/:id/registration", id: "unregisterDevice" },
      handle: ({ device }, { service }) => service.unregister(device).then(() => ({})),
    }),
  ] as const,
  start: async ({ store }, machine: { expectedDevices(): readonly string[] }) =>
    (await import("./registrations.ts")).openRegistrations(store, machine.expectedDevices),
});
