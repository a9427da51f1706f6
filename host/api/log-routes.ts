/** The route that searches events, log lines and errors of devices. */
import type { FastifyInstance } from "fastify";
import { type Static, Type } from "typebox";
import { TardigradeError } from "../../protocols/error.ts";
import { ENTRY_TYPES, LEVELS } from "../gateway/log-search.ts";
import { closed, oneOf, ShadowValue, TimeMs } from "../gateway/operations/schema-parts.ts";
import { TIME_PATTERN, timeMsOf } from "../gateway/operations/time.ts";
import type { GatewayService } from "../gateway/service.ts";
import { DeviceId } from "./request-schemas.ts";
import { doc } from "./routes.ts";

const PAGE_MAX = 1000;
const TEXT_CHARS_MAX = 200;

const Time = Type.Optional(Type.String({ pattern: TIME_PATTERN, description: "ISO 8601, or ms since 1970" }));
const choice = <const T extends readonly string[]>(values: T, description: string) =>
  Type.Optional(Type.Unsafe<T[number]>({ ...oneOf(values), description }));

const Query = Type.Object(
  {
    text: Type.Optional(
      Type.String({ maxLength: TEXT_CHARS_MAX, description: "Only entries that contain all these words" }),
    ),
    level: choice(LEVELS, "Only entries of this log level or higher"),
    type: choice(ENTRY_TYPES, "Only entries of this type"),
    device: Type.Optional(DeviceId),
    from: Time,
    to: Time,
    before: Type.Optional(
      Type.String({ pattern: "^[0-9a-z]{22}$", description: "The `next` value of the previous page" }),
    ),
    limit: Type.Integer({
      minimum: 1,
      maximum: PAGE_MAX,
      default: 100,
      description: "Maximum number of entries per page",
    }),
  },
  closed,
);

const Logs = Type.Object({
  entries: Type.Array(
    Type.Object({
      id: Type.String(),
      timeMs: TimeMs("When it happened"),
      device: Type.String(),
      type: oneOf(ENTRY_TYPES),
      level: oneOf(LEVELS),
      name: Type.String({ description: "The event's name, the error's code, `log`, or the gateway's name" }),
      trace: Type.Optional(Type.String({ description: "Trace id, if tracing is on" })),
      text: Type.Optional(Type.String()),
      value: Type.Optional(ShadowValue),
    }),
  ),
  next: Type.Optional(
    Type.String({
      description: "Cursor for the next page, absent on the last page. An empty page can still have one",
    }),
  ),
});

export function addLogRoutes(app: FastifyInstance, { service }: { readonly service: GatewayService }): void {
  const summary = "Lists events, log lines and errors of the site's devices and gateways, newest first";
  app.get<{ Querystring: Static<typeof Query> }>(
    "/api/logs",
    { schema: { ...doc("searchLogs", summary, Logs), querystring: Query } },
    ({ query: { from, to, ...filters } }) => {
      const fromMs = from === undefined ? 0 : timeMsOf("from", from);
      const toMs = to === undefined ? Number.MAX_SAFE_INTEGER : timeMsOf("to", to);
      if (fromMs > toMs) throw new TardigradeError("REQUEST_INVALID", "querystring/from: is later than `to`");
      return service.logs({ ...filters, fromMs, toMs });
    },
  );
}
