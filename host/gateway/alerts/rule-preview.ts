/** Rule preview: when an alert rule would have fired on the stored readings, states or events. */
import { Type } from "typebox";
import { operation } from "../../model/operations/operation.ts";
import { fields } from "../../model/operations/schema-parts.ts";
import { Preview } from "../../model/schemas/rule-preview.ts";
import { declareFeature } from "../feature-api/declaration.ts";
import { Alerts } from "./config.ts";

const Rule = Alerts.properties.rules.items;
const Condition = Type.Omit(Rule, ["name", "severity", "advice", "forSeconds"]);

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
