/** The operations that tell what the site knows about itself. */
import { Type } from "typebox";
import { operation } from "../../../model/operations/operation.ts";
import { fields, listedAs, NoFields, Word } from "../../../model/operations/schema-parts.ts";
import { Cause, OddGroup, Outlook, Topology, Tuning } from "../../../model/schemas/insight.ts";

const limit = (verb: string) =>
  Type.Optional(Type.Number({ description: `Predicts when the metric ${verb} to this value` }));

export const OPERATIONS = [
  operation({
    summary: "Returns the dependencies between parts of the site, and recent changes",
    role: "viewer",
    input: NoFields,
    output: Topology,
    mqtt: { verb: "topology" },
    http: { method: "GET", path: "/api/topology", id: "getTopology" },
    handle: (_input, { service }) => service.topology(),
  }),
  operation({
    summary: "Lists the likely causes of an alert, most likely first",
    role: "viewer",
    input: fields({ alert: Type.String({ maxLength: 300, description: "Id of the alert" }) }),
    output: Type.Array(Cause),
    mqtt: { verb: "causes" },
    http: { method: "GET", path: "/api/causes", id: "listCauses", ...listedAs("causes", Cause) },
    handle: ({ alert }, { service }) => service.causes(alert),
  }),
  operation({
    summary: "Predicts when disk space, batteries and flash will run out",
    role: "viewer",
    input: NoFields,
    output: Type.Array(Outlook),
    mqtt: { verb: "outlook" },
    http: { method: "GET", path: "/api/outlook", id: "getOutlook", ...listedAs("outlook", Outlook) },
    handle: (_input, { service }) => service.outlook(),
  }),
  operation({
    summary: "Forecasts a metric, and predicts when it will reach a limit",
    role: "viewer",
    limited: "device",
    input: fields({
      device: Word,
      metric: Type.String({ maxLength: 128, description: "Name of the metric" }),
      above: limit("rises"),
      below: limit("falls"),
    }),
    output: Outlook,
    mqtt: { verb: "forecast" },
    http: { method: "GET", path: "/api/devices/:id/forecast", id: "getForecast" },
    handle: (query, { service }) => service.forecast(query),
  }),
  operation({
    summary: "Lists devices whose readings are outliers within their group",
    role: "viewer",
    input: NoFields,
    output: Type.Array(OddGroup),
    mqtt: { verb: "oddities" },
    http: { method: "GET", path: "/api/oddities", id: "listOddities", ...listedAs("groups", OddGroup) },
    handle: (_input, { service }) => service.oddities(),
  }),
  operation({
    summary: "Lists automatically tuned device settings and their trials",
    role: "viewer",
    input: NoFields,
    output: Type.Array(Tuning),
    mqtt: { verb: "tunings" },
    http: { method: "GET", path: "/api/tunings", id: "listTunings", ...listedAs("tunings", Tuning) },
    handle: (_input, { service }) => service.tunings(),
  }),
] as const;
