/** Routes of what the site knows of itself. */
import type { FastifyInstance } from "fastify";
import { type Static, type TSchema, Type } from "typebox";
import { CHANGE_KINDS, type InsightService, PART_STATES } from "../gateway/features/insight/types.ts";
import { Count, closed, oneOf, TimeMs } from "../gateway/operations/schema-parts.ts";
import { DeviceParams, NoQuery } from "./request-schemas.ts";
import { doc } from "./routes.ts";

const Text = Type.String();
const Figure = Type.Number();
const [Texts, Figures] = [Type.Array(Text), Type.Array(Figure)];
const Maybe = Type.Optional(Figure);
const listOf = (name: string, item: TSchema) => Type.Object({ [name]: Type.Array(item) });

const Topology = Type.Object({
  parts: Type.Array(Type.Object({ id: Text, state: oneOf(PART_STATES), needs: Texts })),
  changes: Type.Array(
    Type.Object({
      timeMs: TimeMs("When it happened"),
      kind: oneOf(CHANGE_KINDS),
      what: Text,
      setting: Type.Optional(Type.Object({ key: Text, value: Figure })),
      parts: Texts,
      count: Count,
    }),
  ),
});
const Cause = Type.Object({ part: Text, cause: Text, share: Figure, evidence: Text, disproof: Text });
const Outlook = Type.Object({
  ...{ part: Text, metric: Text, unit: Text, verdict: Text, method: Type.Optional(Text) },
  ...{ limit: Maybe, inMs: Maybe, earliestMs: Maybe, latestMs: Maybe },
  chart: Type.Optional(
    Type.Object({
      nowMs: TimeMs("Time at which the measured values end and the forecast begins"),
      stepMs: Figure,
      past: Figures,
      values: Figures,
      low: Figures,
      high: Figures,
    }),
  ),
});
const OddGroup = Type.Object({
  ...{ group: Text, devices: Count, metrics: Texts, learnt: Count },
  odd: Type.Array(Type.Object({ device: Text, oddity: Figure, why: Text })),
});
const Setting = Type.Union([Figure, Text, Type.Boolean()]);
const Tuning = Type.Object({
  ...{
    device: Text,
    setting: Text,
    min: Maybe,
    max: Maybe,
    choices: Type.Optional(Type.Array(Setting)),
    metric: Text,
    better: Text,
    readings: Count,
    state: Text,
  },
  trials: Type.Array(
    Type.Object({
      timeMs: TimeMs("When the trial ended"),
      knob: Text,
      from: Setting,
      to: Setting,
      isKept: Type.Boolean(),
      why: Text,
    }),
  ),
});

const CausesQuery = Type.Object(
  { alert: Type.String({ maxLength: 300, description: "Id of the alert" }) },
  closed,
);
const limit = (verb: string) =>
  Type.Optional(Type.Number({ description: `Predicts when the metric ${verb} to this value` }));
const ForecastQuery = Type.Object(
  {
    metric: Type.String({ maxLength: 100, description: "Name of the metric" }),
    above: limit("rises"),
    below: limit("falls"),
  },
  closed,
);

export function addInsightRoutes(
  app: FastifyInstance,
  { service }: { readonly service: InsightService },
): void {
  const plain = (path: string, schema: ReturnType<typeof doc>, answer: () => unknown): void =>
    void app.get(path, { schema: { ...schema, querystring: NoQuery } }, answer);
  plain(
    "/api/topology",
    doc("getTopology", "Returns the dependencies between parts of the site, and recent changes", Topology),
    () => service.topology(),
  );
  plain(
    "/api/outlook",
    doc(
      "getOutlook",
      "Predicts when disk space, batteries and flash will run out",
      listOf("outlook", Outlook),
    ),
    async () => ({
      outlook: await service.outlook(),
    }),
  );
  plain(
    "/api/oddities",
    doc(
      "listOddities",
      "Lists devices whose readings are outliers within their group",
      listOf("groups", OddGroup),
    ),
    async () => ({
      groups: await service.oddities(),
    }),
  );
  plain(
    "/api/tunings",
    doc(
      "listTunings",
      "Lists automatically tuned device settings and their trials",
      listOf("tunings", Tuning),
    ),
    () => ({
      tunings: service.tunings(),
    }),
  );
  app.get<{ Querystring: Static<typeof CausesQuery> }>(
    "/api/causes",
    {
      schema: {
        ...doc(
          "listCauses",
          "Lists the likely causes of an alert, most likely first",
          listOf("causes", Cause),
        ),
        querystring: CausesQuery,
      },
    },
    ({ query }) => ({ causes: service.causes(query.alert) }),
  );
  app.get<{ Params: DeviceParams; Querystring: Static<typeof ForecastQuery> }>(
    "/api/devices/:id/forecast",
    {
      schema: {
        ...doc("getForecast", "Forecasts a metric, and predicts when it will reach a limit", Outlook),
        params: DeviceParams,
        querystring: ForecastQuery,
      },
    },
    ({ params, query }) => service.forecast({ device: params.id, ...query }),
  );
}
