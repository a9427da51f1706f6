/** Finds for `tardi doctor` the automations that could leave something switched on. */
import type { Config } from "../../config/load.ts";
import { type Finding, finding } from "../finding.ts";

/** A run's last change of a state that it has changed before is skipped after an outage, without `always`. */
export function findUnsafeSteps({ automations = [] }: Pick<Config, "automations">): readonly Finding[] {
  return automations.flatMap(({ name, device: own, steps }) => {
    const changes = steps.flatMap(({ device = own, set = {}, always }, at) =>
      Object.entries(set).flatMap(([state, value]) =>
        [device].flat().map((id) => ({ device: id, state, value, always, at })),
      ),
    );
    return [...Map.groupBy(changes, ({ device, state }) => `${device} ${state}`).values()].flatMap((all) => {
      const last = all.at(-1);
      if (last === undefined || last.always !== undefined || all.every(({ value }) => value === last.value))
        return [];
      return finding(
        `automation ${name}`,
        "warning",
        `step ${last.at + 1} sets ${last.state} back, but an outage or a failure would skip it`,
        "Give the step `always: true`, or `always: false` if it may be skipped.",
      );
    });
  });
}
