/** Checks that the steps `withdraw`, `endPeriod` and `stop` name something that exists. */
import { nearest } from "../../../../protocols/nearest.ts";
import type { Path } from "../../../io/yaml/path.ts";
import type { WrittenAutomation } from "../../../model/service/automations.ts";
import type { Checking } from "./expression-checks.ts";

export function checkTargets({ steps }: WrittenAutomation, at: (path: Path) => Checking): void {
  const { site } = at([]);
  const { automations = [] } = site.settings;
  for (const [index, { withdraw, endPeriod, key = "", stop, device = [] }] of steps.entries()) {
    if (withdraw !== undefined) {
      const keys = automations.flatMap((one) => one.steps.flatMap((step) => (step.notify && step.key) || []));
      if (!keys.some((one) => mayBeSame(one, withdraw)))
        at(["steps", index, "withdraw"]).reportFor()(
          `no notice has the key ${withdraw}${hintOf(withdraw, keys)}`,
        );
    }
    if (endPeriod) {
      const starts = automations.flatMap((one) => one.steps.filter(({ startPeriod }) => startPeriod));
      if (!starts.some((start) => mayBeSame(start.key ?? "", key)))
        at(["steps", index, "endPeriod"]).reportFor()(
          `no step starts a period ${key ? `with the key ${key}` : "without a key"}; give both steps the same key`,
        );
    }
    if (stop === undefined) continue;
    const report = at(["steps", index, "stop"]).reportFor();
    const target = automations.find(({ name }) => name === stop);
    if (target === undefined)
      report(
        `there is no automation ${stop}${hintOf(
          stop,
          automations.map(({ name }) => name),
        )}`,
      );
    else if ((target.tag ?? target.place) === undefined && [device].flat().some((id) => id !== target.device))
      report(`${stop} does not run for each device; leave device out`);
  }
}

/** An expression in a key can give any text, so only what comes before it is compared. */
function mayBeSame(one: string, other: string): boolean {
  const covers = (template: string, key: string): boolean =>
    template.includes("{{") && key.startsWith(template.slice(0, template.indexOf("{{")));
  return one === other || covers(one, other) || covers(other, one);
}

function hintOf(given: string, known: readonly string[]): string {
  const near = nearest(given, known);
  return near ? `; did you mean ${near}?` : "";
}
