/** A gateway as `tardi gateway run` puts it together, from a configuration with one serial port in it. */
import { join } from "node:path";
import { loadConfig } from "../../../host/config/load.ts";
import { freePort } from "../../../host/io/free-ports.ts";
import { type RunningGateway, runGateway } from "../../../host/server/run-gateway.ts";

export async function serialGateway(
  folder: string,
  port: string,
  device: string,
  { keepsHistory = false } = {},
): Promise<RunningGateway> {
  const text = `
data: ${join(folder, "data")}
mqtt: { port: ${await freePort()} }
http: { port: ${await freePort()} }
store: { segmentMb: 1, retentionMb: 16${keepsHistory ? "" : ", state: memory"} }
log: { level: silent }
serial:
  - port: ${port}
    device: ${device}
`;
  return runGateway(loadConfig(text, "tardigrade.yaml"));
}
