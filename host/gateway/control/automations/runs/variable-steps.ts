/** The steps that set variables. The arbiter does not see them, so the run gives them their guarantees. */

import { isOff } from "../../../../model/arbiter/arbiter.ts";
import type { Step } from "../../../../model/service/automations.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import { isLock } from "../../outputs/device-terms.ts";
import { splitVariables } from "../../shadows/variable-store.ts";
import { isWait, startsOf } from "./timed-steps.ts";

export function setsOnlyVariables(host: GatewayHost, { set, device }: Step, own: string): boolean {
  return set !== undefined && splitVariables(host.row(device ?? own), set).others === undefined;
}

/** Gives `always` to a step that switches variables off after a wait, because outputs may follow them. */
export function stepsToRun(host: GatewayHost, steps: readonly Step[], device: string): readonly Step[] {
  return steps.map((step, at) => {
    const { variables, others = {} } = splitVariables(host.row(step.device ?? device), step.set ?? {});
    const isEnd =
      variables !== undefined &&
      Object.values(step.set ?? {}).every(isOff) &&
      !Object.keys(others).some((state) => isLock(host, step.device ?? device, state)) &&
      startsOf({ steps, device }, at).some((start) => steps.slice(start, at).some(isWait));
    return isEnd ? { always: true, ...step } : step;
  });
}
