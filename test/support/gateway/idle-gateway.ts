/** Stands for a gateway without devices, for tests that change settings. */
import type { ReviewedGateway } from "../../../host/server/settings/review/review.ts";

export const IDLE_GATEWAY: ReviewedGateway = {
  devices: () => new Map(),
  switching: async () => [],
  reports: async () => [],
};
