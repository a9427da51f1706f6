/** Keeps the fleet's rules, so that they also hold while the site is cut off, and adds them to its own. */

import { TardigradeError } from "../../../../protocols/error.ts";
import { jsonWithin } from "../../../cluster/records/store.ts";
import { ON_EVENTS } from "../../../io/every.ts";
import type { AlertsOptions, Rule } from "../../../model/alerts/settings.ts";
import { reportError } from "../../../model/ports.ts";
import {
  digestOfRules,
  type FleetRuleService,
  READ_EVERY_MS,
  type RulesInForce,
} from "../../../model/service/fleet-rules.ts";
import { tagOf } from "../../../model/tags.ts";
import type { Feature } from "../../feature-api/feature.ts";
import { SmallRecords } from "../../feature-api/small-records.ts";

const NAME = "fleet-rules";

export const fleetRules: Feature<
  keyof FleetRuleService,
  { readonly alerts?: AlertsOptions; readonly acceptsFleetRules?: boolean }
> = async (host) => {
  const { alerts, transactions: shared, acceptsFleetRules } = host;
  let stored: string | undefined;
  let last: { readonly own: unknown; readonly stored: unknown; readonly inForce: RulesInForce } | undefined;
  const rules = (): RulesInForce => {
    const own = alerts?.settings?.().rules;
    if (last === undefined || last.own !== own || last.stored !== stored)
      last = { own, stored, inForce: acceptsFleetRules ? merged(own, stored) : { rules: own ?? [] } };
    return last.inForce;
  };
  const record = new SmallRecords(NAME, host, shared);
  const load = async (reading: Promise<string | undefined>): Promise<void> => {
    try {
      stored = await reading;
    } catch (error) {
      reportError(host.monitor, NAME, error);
    }
  };
  if (acceptsFleetRules) await load(record.readFolder());
  let dueMs = 0;
  return {
    name: NAME,
    dueMs: ON_EVENTS,
    tick: () => {
      if (!acceptsFleetRules || shared === undefined || host.clock.monotonicMs() < dueMs) return;
      dueMs = host.clock.monotonicMs() + READ_EVERY_MS;
      void load(record.read());
    },
    answers: {
      rules,
      setFleetRules: async (tag, given) => {
        if (!acceptsFleetRules)
          throw new TardigradeError(
            "FORBIDDEN",
            `The site ${host.site} accepts no rules. Its admin can set forward.acceptRules.`,
          );
        await record.change((before = "{}") =>
          jsonWithin("The fleet's rules together", {
            ...JSON.parse(before),
            [tagOf(tag)]: given.length > 0 ? given : undefined,
          }),
        );
        await load(record.read());
      },
    },
    close: () => record.close(),
  };
};

function merged(own: readonly Rule[] = [], stored = "{}"): RulesInForce {
  const byTag = Object.entries<Rule[]>(JSON.parse(stored));
  // The names of rules must differ, because their alerts are known by them.
  const given = byTag.flatMap(([tag, rules]) =>
    rules.map((rule) => ({ ...rule, tag, name: `${rule.name}, fleet rule for ${tag}` })),
  );
  return {
    rules: [...own, ...given],
    fleet: Object.fromEntries(byTag.map(([tag, rules]) => [tag, digestOfRules(rules) ?? 0])),
  };
}
