/** Fleet rules: a site that has `forward.acceptRules` also checks the alert rules of its fleet server. */

import { type Static, Type } from "typebox";
import { Value } from "typebox/value";
import { requestError, TardigradeError } from "../../../../protocols/error.ts";
import { matches } from "../../../model/alerts/match.ts";
import { operation } from "../../../model/operations/operation.ts";
import { fields, NoFields, Nothing, Tag, valuesByName } from "../../../model/operations/schema-parts.ts";
import type { GatewayService } from "../../../model/service/service.ts";
import type { Visible } from "../../../model/visible.ts";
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
      limited: "filtered",
      input: NoFields,
      output: Type.Object({
        rules: Type.Array(Type.Unknown()),
        fleet: Type.Optional(valuesByName(Type.Number())),
      }),
      mqtt: { verb: "rules" },
      http: { method: "GET", path: "/api/rules", id: "listRules" },
      handle: (_input, { service, visible }) =>
        visible.tags === undefined ? service.rules() : { rules: thresholdsFor(service, visible) },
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

/** A limited caller gets what its charts need: the limits on its devices, without expressions and advice. */
function thresholdsFor(service: GatewayService, visible: Visible): object[] {
  const own = service.devices({ withoutMetrics: true }, visible);
  return service
    .rules()
    .rules.filter((rule) => (rule.above ?? rule.below) !== undefined)
    .filter((rule) => own.some((one) => matches(rule, { ...one, device: one.id })))
    .map(({ name, metric, above, below, device, tag, place }) => ({
      name,
      metric,
      above,
      below,
      device,
      tag,
      place,
    }));
}
