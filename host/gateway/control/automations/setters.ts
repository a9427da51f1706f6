/** Lists the states that the rules set, so that an update which changes the unit of one can name the rule. */
import type { DeviceMatch } from "../../../model/service/alerts.ts";
import type { AutomationService, AutomationSettings } from "../../../model/service/automations.ts";
import { spelledOut } from "./short-forms.ts";

export function settersOf(settings: AutomationSettings): ReturnType<AutomationService["setters"]> {
  const { automations = [], outputs = [], interlocks = [], variables } = settings;
  const ofSteps = automations.flatMap((automation) =>
    spelledOut(automation, variables).steps.flatMap(({ device, set = {} }) =>
      Object.keys(set).map((state) => ({
        by: `automation ${automation.name}`,
        state,
        match: device === undefined ? matchOf(automation) : { device },
      })),
    ),
  );
  return [
    ...ofSteps,
    ...outputs.map((one) => ({ by: `output ${one.name}`, state: one.state, match: matchOf(one) })),
    ...interlocks.map((one) => ({ by: `interlock ${one.name}`, state: one.state, match: matchOf(one) })),
  ];
}

function matchOf({ device, tag, place }: DeviceMatch): DeviceMatch {
  return { ...(device && { device }), ...(tag && { tag }), ...(place && { place }) };
}
