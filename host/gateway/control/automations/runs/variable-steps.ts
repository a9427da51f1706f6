/** The steps that set variables. The arbiter does not see them, so the run gives them their guarantees. */

import type { Step } from "../../../../model/service/automations.ts";
import type { GatewayHost } from "../../../feature-api/feature.ts";
import { splitVariables } from "../../shadows/variable-store.ts";

export function setsOnlyVariables(host: GatewayHost, { set, device }: Step, own: string): boolean {
  return set !== undefined && splitVariables(host.row(device ?? own), set).others === undefined;
}
