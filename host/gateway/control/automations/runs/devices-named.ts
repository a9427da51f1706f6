/** Finds the devices that the alerts and notices of an automation can tell of. */
import type { Automation, Step } from "../../../../model/service/automations.ts";
import { devicesReadBy } from "../../expressions/devices-read.ts";
import { compile } from "../../expressions/expression.ts";
import type { Sources } from "../../expressions/sources.ts";
import { TRIGGER_DEVICE } from "../../expressions/translation.ts";
import { templatesIn } from "../templates.ts";
import { usesOf } from "../uses.ts";

type Limits = Omit<Automation, "steps">;

/** Returns all that an automation reads or acts on, when it runs for the device `own`. */
export function devicesOfAutomation(
  sources: Sources,
  automation: Limits & { readonly steps?: readonly Step[] },
  own: string,
): string[] {
  const used = usesOf(automation).flatMap((use) => {
    const { device = own } = use;
    const expressions = "expression" in use ? [compile(use.expression, use.type)] : [];
    return [device, ...devicesReadBy(sources, expressions, device)];
  });
  return [...used, ...(automation.steps ?? []).flatMap(({ device }) => device ?? [])];
}

/**
 * Returns what the templates of a step `notify` read. A trigger's value may come from any input of the
 * triggers.
 */
export function devicesOfNotice(sources: Sources, step: Step, limits: Limits, own: string): string[] {
  const expressions = [step.notify, step.key, step.title, step.link, step.picture]
    .flatMap((text = "") => templatesIn(text))
    .map((text) => compile(text, "any"));
  const readsTrigger = expressions.some(({ inputs }) =>
    inputs.some(({ trigger, device }) => trigger !== undefined || device === TRIGGER_DEVICE),
  );
  return [
    ...devicesReadBy(sources, expressions, own),
    ...(readsTrigger ? devicesOfAutomation(sources, limits, own) : []),
  ];
}
