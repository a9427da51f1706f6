/** Rule preview: when an alert rule would have fired on the stored readings, states or events. */
import { Type } from "typebox";
import { operation } from "../../model/operations/operation.ts";
import { Count, fields, TimeMs } from "../../model/operations/schema-parts.ts";
import { declareFeature } from "../feature-api/declaration.ts";
import { Alerts } from "./config.ts";

const Rule = Alerts.properties.rules.items;
const Condition = Type.Omit(Rule, ["name", "severity", "advice", "forSeconds"]);

export const Preview = Type.Object({
  devices: Type.Integer({ description: "Devices that the rule applies to" }),
  checked: Type.Integer({ description: "Devices whose readings were replayed" }),
  fromMs: TimeMs("Since when all readings of those devices were replayed"),
  count: Count,
  newest: Type.Array(
    Type.Object({
      device: Type.String(),
      sinceMs: TimeMs("When it began"),
      endedMs: Type.Optional(TimeMs("When it ended")),
      summary: Type.String(),
    }),
  ),
});

export const rulePreview = declareFeature({
  operations: [
    operation({
      summary: "Returns when an alert rule would have fired in the last seven days",
      role: "operator",
      input: fields({ ...Condition.properties, forSeconds: Type.Optional(Rule.properties.forSeconds) }),
      output: Preview,
      mqtt: { verb: "rule/preview" },
      http: { method: "POST", path: "/api/rules/preview", id: "previewRule" },
      handle: (rule, { service, signal }) => service.previewRule(rule, { signal }),
    }),
  ] as const,
});
