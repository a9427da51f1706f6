/** `tardi cluster join`: joins a site, and runs the gateway. */
import { gatewayCommand } from "../../server/process/gateway-process.ts";
import type { NodeOptions } from "../../server/site/inviting.ts";
import { joinSite } from "../../server/site/joining.ts";

/** Exit code of the gateway that it runs. */
export async function joinCommand(
  line: string,
  options: NodeOptions & { readonly announce?: boolean; readonly run?: boolean },
): Promise<number> {
  await joinSite(line, options);
  return options.run === false ? 0 : gatewayCommand(options);
}
