/** The steps that set variables. The arbiter does not see them, so the run gives them their guarantees. */

import type { Step } from "../../../../model/service/automations.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import type { Sources } from "../../expressions/sources.ts";
import { keyOfName } from "../../expressions/translation.ts";
import { splitVariables } from "../../shadows/variable-store.ts";

export function setsOnlyVariables(host: GatewayHost, { set, device }: Step, own: string): boolean {
  return set !== undefined && splitVariables(host.row(device ?? own), set).others === undefined;
}

/** Returns whether a rule follows one of the step's variables, so that the step may start a load. */
export function isWatched(sources: Sources, { set = {}, device }: Step, own: string): boolean {
  const keys = Object.keys(set).map(keyOfName);
  return sources.devices.get(device ?? own)?.some(({ key }) => keys.includes(key)) === true;
}
