/** Lets a review ask the gateway of its own process. */
import type { Gateway } from "../../../gateway/assembly/gateway.ts";
import { OPERATIONS } from "../../../gateway/assembly/operation-table.ts";
import { checkedRequest } from "../../../gateway/services/bridge/requests.ts";
import type { SavedReports } from "../../../model/schemas/saved-reports.ts";
import type { DeviceRows } from "../rule-warnings.ts";
import type { ReviewedGateway } from "./review.ts";

export function ownGateway({
  gateway,
  devices,
}: {
  readonly gateway: Gateway;
  readonly devices: DeviceRows;
}): ReviewedGateway {
  const request = async <Answer>(verb: string, given: object): Promise<Answer> => {
    const { operation, input } = checkedRequest(OPERATIONS, verb, { ...given });
    return (await gateway.operations.run(operation, input, { by: "a change of settings" })) as Answer;
  };
  return {
    devices: () => devices,
    switching: async (change) =>
      (await request<{ sentences: string[] }>("rules/switching", change)).sentences,
    reports: async () => (await request<SavedReports>("reports", {})).reports,
  };
}
