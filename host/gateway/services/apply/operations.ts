/** The operations that change a group's settings as one transaction, and look up what a device was. */
import { Type } from "typebox";
import { operation } from "../../../model/operations/operation.ts";
import {
  fields,
  Nothing,
  ShadowValue,
  Tag,
  valuesByName,
  Word,
} from "../../../model/operations/schema-parts.ts";
import { timeMsOf } from "../../../model/operations/time.ts";
import { Past, Report } from "../../../model/schemas/apply.ts";
import { Desired } from "../../../model/schemas/shadows.ts";
import type { ApplyReport, ApplyRequest } from "../../../model/service/apply.ts";

const TransactionId = Type.Optional(
  Type.String({
    description: "Idempotency key: a request repeated with the same id within a day is applied only once",
  }),
);

export const OPERATIONS = [
  operation({
    summary: "Changes settings on all devices with a tag, and rolls all back if one fails",
    role: "operator",
    input: fields({ tag: Word, desired: Desired, id: TransactionId }),
    output: Report,
    mqtt: { verb: "config/apply" },
    http: {
      method: "POST",
      path: "/api/tags/:tag/apply",
      id: "applyToGroup",
      fields: { tag: Tag, desired: valuesByName(ShadowValue) },
    },
    outcome: ({ state }: ApplyReport) => (state === "aborted" ? state : "ok"),
    // The service refuses null itself, and says how to remove a setting.
    handle: ({ tag, ...change }, { service }) => service.applyGroup(tag, change as ApplyRequest),
  }),
  operation({
    summary: "Carries out one device's part of a `config/apply`; only nodes send this to each other",
    role: "operator",
    isStep: true,
    input: fields({ device: Word, id: Word }),
    output: Nothing,
    mqtt: { verb: "config/step" },
    handle: ({ device, id }, { service }) => service.applyStep(device, id).then(() => ({})),
  }),
  operation({
    summary: "Returns the firmware, settings and notes that a device had at a given time",
    role: "viewer",
    limited: "device",
    input: fields({ device: Word, timeMs: Type.Number({ minimum: 0 }) }),
    output: Past,
    mqtt: { verb: "device/at" },
    http: {
      method: "GET",
      path: "/api/devices/:id/past",
      id: "getDevicePast",
      without: ["timeMs"],
      fields: {
        at: Type.Optional(
          Type.String({
            maxLength: 40,
            description: "Time to look up, as ISO 8601 or ms since 1970 (default: now)",
          }),
        ),
      },
      toInput: ({ device, at }, { clock }) => ({
        device,
        timeMs: at === undefined ? clock.wallMs() : timeMsOf("at", at),
      }),
    },
    handle: ({ device, timeMs }, { service }) => service.deviceAt(device, timeMs),
  }),
] as const;
