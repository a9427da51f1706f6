/** A gateway's reports. The calculation is loaded when it is first needed. */
import type { Feature } from "../feature.ts";
import type { ReportService } from "./types.ts";

export const reports: Feature<keyof ReportService> = (host) => ({
  name: "reports",
  answers: {
    report: async (query, options) => {
      const { gatewayReport } = await import("./gateway-report.ts");
      return host.longReads.run(gatewayReport(host, query), options);
    },
  },
});
