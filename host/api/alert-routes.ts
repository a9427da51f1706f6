/** Alerts of the site, and what people answer to them. */
import type { FastifyInstance } from "fastify";
import { type Static, Type } from "typebox";
import { ALERT_STATES, ALERT_STEPS, type AlertService } from "../gateway/features/alerts/types.ts";
import { Count, closed, list, oneOf, Severity, TimeMs } from "../gateway/operations/schema-parts.ts";
import { Acknowledgement, NewSilence, SilenceKind, SilenceMatch } from "../gateway/requests/bodies.ts";
import type { Identity } from "./identity.ts";
import { NoQuery } from "./request-schemas.ts";
import { doc } from "./routes.ts";
import { Nothing } from "./schemas.ts";

const Text = Type.Optional(Type.String());
const Texts = Type.Optional(Type.Array(Type.String()));

const Value = Type.Object({
  device: Type.String(),
  metric: Type.String(),
  value: Type.Number(),
  unit: Type.String(),
  timeMs: TimeMs("When it was measured"),
});
const Step = Type.Object({
  step: oneOf(ALERT_STEPS),
  timeMs: TimeMs("When it happened"),
  by: Text,
  comment: Text,
  to: Texts,
});
const Alert = Type.Object(
  {
    ...{ id: Type.String(), code: Type.String(), severity: Severity, message: Type.String() },
    raisedMs: TimeMs("When the alert was raised"),
    clearedMs: Type.Optional(TimeMs("When the alert ended")),
    sinceMs: Type.Optional(TimeMs("When the problem began")),
    state: Type.Optional(oneOf(ALERT_STATES)),
    ...{ summary: Text, cause: Text, suspect: Text, advice: Text, place: Text, silence: Text },
    ...{ devices: Texts, deviceCount: Type.Optional(Count), gateways: Texts, effects: Texts },
    values: Type.Optional(Type.Array(Value)),
    history: Type.Optional(Type.Array(Step)),
  },
  { title: "Alert" },
);
const Silence = Type.Object(
  {
    ...{ id: Type.String(), kind: SilenceKind, match: SilenceMatch, by: Type.String(), comment: Text },
    ...{
      createdMs: TimeMs("When the silence was created"),
      fromMs: TimeMs("When the silence starts"),
      untilMs: TimeMs("When the silence ends"),
    },
  },
  { title: "Silence" },
);

export function addAlertRoutes(
  app: FastifyInstance,
  { service, identity }: { readonly service: AlertService; readonly identity: Identity },
): void {
  const route = (described: ReturnType<typeof doc>, more: object = {}) => ({
    schema: { ...described, querystring: NoQuery, ...more },
  });
  app.get(
    "/api/alerts",
    route(
      doc(
        "getAlerts",
        "Lists the site's alerts, open ones first",
        list("alerts", Alert, { title: "Alerts" }),
      ),
    ),
    () => ({ alerts: service.alerts() }),
  );
  app.post<{ Body: Static<typeof Acknowledgement> }>(
    "/api/alerts/acknowledge",
    route(doc("acknowledgeAlert", "Acknowledges an alert, so that it is not escalated", Alert), {
      body: Acknowledgement,
    }),
    (request) => service.acknowledge(request.body.id, { ...request.body, by: identity.nameOf(request) }),
  );
  app.get(
    "/api/silences",
    route(
      doc(
        "listSilences",
        "Lists silences and maintenance windows",
        list("silences", Silence, { title: "Silences" }),
      ),
    ),
    () => ({ silences: service.silences() }),
  );
  app.post<{ Body: Static<typeof NewSilence> }>(
    "/api/silences",
    route(doc("addSilence", "Suppresses alert notifications for a time", Silence), { body: NewSilence }),
    (request) => service.silence({ kind: "silence", ...request.body, by: identity.nameOf(request) }),
  );
  app.delete<{ Params: { readonly id: string } }>(
    "/api/silences/:id",
    route(doc("endSilence", "Ends a silence now", Nothing), {
      params: Type.Object({ id: Type.String({ maxLength: 64, description: "The silence's id" }) }, closed),
    }),
    async (request) => {
      await service.unsilence(request.params.id, { by: identity.nameOf(request) });
      return {};
    },
  );
}
