/** Finds what automations need from other sections of the settings. */

import { dotted, type Path } from "../../../io/yaml/path.ts";
import type { AutomationSettings } from "../../../model/service/automations.ts";
import type { Add } from "./config-checks.ts";
import { isSiteVariable } from "./short-forms.ts";
import { readTime, triggersOf } from "./triggers/settings.ts";

interface Site extends AutomationSettings {
  readonly location?: unknown;
  readonly alerts: { readonly receivers: readonly { readonly name: string }[] };
}

export function checkAutomationNeeds(
  { automations = [], variables = [], location, alerts }: Site,
  add: Add,
): void {
  const receivers = alerts.receivers.map(({ name }) => name);
  const report = (path: Path, problem: string): void => add(path, `${dotted(path)} ${problem}`);
  for (const [index, automation] of automations.entries()) {
    if (
      location === undefined &&
      triggersOf(automation).some(({ at }) => at?.some((text) => readTime(text).sun))
    )
      report(
        ["automations", index, automation.triggers ? "triggers" : "at"],
        "needs the setting location, with the site's latitude and longitude, to find sunrise and sunset",
      );
    for (const [at, { receiver, device, set = {} }] of automation.steps.entries()) {
      const kinds = new Set(Object.keys(set).map((name) => isSiteVariable(name, automation, variables)));
      if (device === undefined && kinds.size > 1)
        report(
          ["automations", index, "steps", at, "set"],
          "needs a step of its own for the site's variables, each of which must be declared",
        );
      if (receiver !== undefined && !receivers.includes(receiver))
        report(
          ["automations", index, "steps", at, "receiver"],
          `is ${receiver}, but alerts.receivers has ${receivers.join(", ") || "none"}`,
        );
    }
  }
}
