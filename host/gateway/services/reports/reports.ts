/** A gateway's reports. The calculation is loaded when it is first needed. */

import type { ReportService } from "../../../model/service/reports.ts";
import type { Feature } from "../../feature-api/feature.ts";

export const reports: Feature<keyof ReportService> = (host) => ({
  name: "reports",
  answers: {
    report: async (query, options) => {
      const { gatewayReport } = await import("./gateway-report.ts");
      return host.longReads.run(gatewayReport(host, query, options?.visible), options);
    },
  },
});
