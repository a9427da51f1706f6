/** Fleet rules: a site that has `forward.acceptRules` also checks the alert rules of its fleet server. */
import { type Static, Type } from "typebox";
import { Value } from "typebox/value";
import { requestError, TardigradeError } from "../../../../protocols/error.ts";
import { operation } from "../../../model/operations/operation.ts";
import { fields, NoFields, Nothing, Tag, valuesByName } from "../../../model/operations/schema-parts.ts";
import { Alerts, checkAlerts } from "../../alerts/config.ts";
import { declareFeature } from "../../feature-api/declaration.ts";

const { tag: _, forSeconds, severity, ...keys } = Alerts.properties.rules.items.properties;
export const FleetRules = Type.Array(
  fields({ ...keys, forSeconds: Type.Optional(forSeconds), severity: Type.Optional(severity) }),
  { maxItems: 50 },
);

/** Returns the rules with their defaults. Throws REQUEST_INVALID. */
export function checkedRules(rules: Static<typeof FleetRules>): Static<typeof Alerts>["rules"] {
  const alerts = Value.Default(Alerts, { rules }) as Static<typeof Alerts>;
  checkAlerts(alerts, (_path, message) => {
    throw requestError(message.replace(/^alerts\./, ""));
  });
  return alerts.rules;
}

export const fleetRules = declareFeature({
  load: async () => (await import("./fleet-rules.ts")).fleetRules,
  operations: [
    operation({
      summary: "Lists the alert rules in force, including those of a fleet server",
      role: "viewer",
      input: NoFields,
      output: Type.Object({
        rules: Type.Array(Type.Unknown()),
        fleet: Type.Optional(valuesByName(Type.Number())),
      }),
      mqtt: { verb: "rules" },
      http: { method: "GET", path: "/api/rules", id: "listRules" },
      handle: (_input, { service }) => service.rules(),
    }),
    operation({
      summary: "Replaces a fleet server's alert rules for a tag; only the uplink may send this",
      role: "operator",
      input: fields({ group: Tag, rules: FleetRules }),
      output: Nothing,
      mqtt: { verb: "uplink/rules" },
      handle: ({ group, rules }, { service, origin }) => {
        // The site's own operators may not change rules.
        if (origin !== "uplink")
          throw new TardigradeError("FORBIDDEN", "Only a fleet server may send this request.");
        return service.setFleetRules(group, checkedRules(rules)).then(() => ({}));
      },
    }),
  ] as const,
});

export const fleetGeneration = declareFeature({
  load: async () => (await import("./fleet-generation.ts")).fleetGeneration,
});
