/** Settings of a group as one transaction, and what a device's were at a time. */
import type { FastifyInstance } from "fastify";
import { type Static, Type } from "typebox";
import { type ApplyRequest, type ApplyService, PAST_PARTS } from "../gateway/features/apply/types.ts";
import { Count, closed, oneOf, ShadowValue, TimeMs } from "../gateway/operations/schema-parts.ts";
import { timeMsOf } from "../gateway/operations/time.ts";
import type { Clock } from "../io/seams.ts";
import { endings } from "./audit-hook.ts";
import { DeviceParams, NoQuery, TagParams } from "./request-schemas.ts";
import { doc } from "./routes.ts";

const Change = Type.Object(
  {
    desired: Type.Object({}, { additionalProperties: ShadowValue }),
    id: Type.Optional(
      Type.String({
        description: "Idempotency key: a request repeated with the same id within a day is applied only once",
      }),
    ),
  },
  closed,
);
const Report = Type.Object(
  {
    id: Type.String(),
    devices: Count,
    state: oneOf(["committed", "aborted"]),
    reason: Type.Optional(Type.String()),
  },
  { title: "ApplyReport" },
);
const At = Type.Object(
  {
    at: Type.Optional(
      Type.String({
        maxLength: 40,
        description: "Time to look up, as ISO 8601 or ms since 1970 (default: now)",
      }),
    ),
  },
  closed,
);
const Part = Type.Optional(Type.Object({ sinceMs: TimeMs("When it last changed"), value: Type.Unknown() }));
const Past = Type.Object(
  {
    device: Type.String(),
    timeMs: TimeMs("The time that was looked up"),
    ...Object.fromEntries(PAST_PARTS.map((part) => [part, Part])),
  },
  { title: "DevicePast" },
);

export function addApplyRoutes(
  app: FastifyInstance,
  { service, clock }: { readonly service: ApplyService; readonly clock: Clock },
): void {
  app.post<{ Params: TagParams; Body: ApplyRequest }>(
    "/api/tags/:tag/apply",
    {
      schema: {
        ...doc(
          "applyToGroup",
          "Changes settings on all devices with a tag, and rolls all back if one fails",
          Report,
        ),
        params: TagParams,
        querystring: NoQuery,
        body: Change,
      },
    },
    async (request) => {
      const report = await service.applyGroup(request.params.tag, request.body);
      if (report.state === "aborted") endings.set(request, () => report.state);
      return report;
    },
  );
  app.get<{ Params: DeviceParams; Querystring: Static<typeof At> }>(
    "/api/devices/:id/past",
    {
      schema: {
        ...doc(
          "getDevicePast",
          "Returns the firmware, settings and notes that a device had at a given time",
          Past,
        ),
        params: DeviceParams,
        querystring: At,
      },
    },
    ({ params, query }) =>
      service.deviceAt(params.id, query.at === undefined ? clock.wallMs() : timeMsOf("at", query.at)),
  );
}
