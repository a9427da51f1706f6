/**
 * The operations on releases and rollouts. HTTP takes a release file in one request, by a route of its own.
 */
import { Type } from "typebox";
import { operation } from "../../../model/operations/operation.ts";
import {
  Count,
  fields,
  NoFields,
  Nothing,
  OptionalAmount,
  Word,
} from "../../../model/operations/schema-parts.ts";
import {
  Firmware,
  Inspection,
  NewRollout,
  Plan,
  Release,
  Rollout,
  Steer,
} from "../../../model/schemas/rollouts.ts";
import { uploadsOf } from "./uploads.ts";

export const OPERATIONS = [
  operation({
    summary: "Lists releases and rollouts, newest first",
    role: "viewer",
    input: NoFields,
    output: Firmware,
    mqtt: { verb: "firmware" },
    http: { method: "GET", path: "/api/firmware", id: "getFirmware" },
    handle: (_input, { service }) => service.firmware(),
  }),
  operation({
    summary: "Shows which pins, buses and resources a release can use",
    role: "viewer",
    input: fields({ id: Type.String({ maxLength: 64, description: "Id of the release" }) }),
    output: Inspection,
    mqtt: { verb: "release/inspect" },
    http: { method: "GET", path: "/api/releases/:id/inspection", id: "inspectRelease" },
    handle: ({ id }, { service }) => service.inspectRelease(id.toLowerCase()),
  }),
  operation({
    summary: "Uploads one part of a release file",
    role: "operator",
    isStep: true,
    input: fields({
      upload: Type.String({ ...Word, description: "Any name for this upload" }),
      offset: OptionalAmount,
      base64: Type.String(),
    }),
    output: Nothing,
    mqtt: { verb: "release/part" },
    handle: ({ upload, offset, base64 }, { service }) => {
      uploadsOf(service).add(upload, offset ?? 0, base64);
      return {};
    },
  }),
  operation({
    summary: "Verifies and stores the uploaded release file",
    role: "operator",
    input: fields({ upload: Word }),
    output: Release,
    mqtt: { verb: "release/add" },
    handle: ({ upload }, { service }) => service.addRelease(uploadsOf(service).take(upload)),
  }),
  operation({
    summary: "Shows which devices a rollout would update or leave out, and which values would change",
    role: "viewer",
    input: NewRollout,
    output: Plan,
    mqtt: { verb: "rollout/plan" },
    http: {
      method: "GET",
      path: "/api/rollout-plan",
      id: "planRollout",
      without: ["waves", "waveSizes", "metric", "hours"],
    },
    handle: (request, { service }) => service.planRollout(request),
  }),
  operation({
    summary: "Installs a release on a device, or in waves on a group",
    role: "operator",
    input: NewRollout,
    output: Rollout,
    mqtt: { verb: "rollout/start" },
    http: { method: "POST", path: "/api/rollouts", id: "startRollout" },
    handle: (request, { service, by }) => service.startRollout(request, by),
  }),
  operation({
    summary: "Pauses, resumes or rolls back a rollout, or stops keeping its release for its tag",
    role: "operator",
    input: fields({ id: Count, ...Steer.properties }),
    output: Rollout,
    mqtt: { verb: "rollout/steer" },
    http: {
      method: "PATCH",
      path: "/api/rollouts/:id",
      id: "steerRollout",
      fields: { id: Type.String({ pattern: "^[0-9]{1,9}$", description: "Number of the rollout" }) },
      toInput: ({ id, ...steer }) => ({ id: Number(id), ...steer }),
    },
    handle: ({ id, action, ...options }, { service, by }) => service.steerRollout(id, action, by, options),
  }),
] as const;
