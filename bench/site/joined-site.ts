/**
 * Three nodes with their own brokers, set up as the guide does it: with `tardi cluster invite` and `join`.
 */
import { execFile } from "node:child_process";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { freePort } from "../../host/io/free-ports.ts";
import { type GatewayProcess, type GatewayProcessOptions, startGateway } from "../support/gateway-process.ts";
import { until } from "../support/until.ts";

const NODES = 3;

export async function startJoinedSite(
  options: GatewayProcessOptions & { readonly cli: string },
  stack: AsyncDisposableStack,
): Promise<GatewayProcess[]> {
  const folderOf = (node: number): string => join(options.folder, `node${node}`);
  const ports = await Promise.all(Array.from({ length: NODES }, () => freePort()));
  const cluster = async (node: number, ...args: string[]): Promise<string> => {
    const place = ["--name", `node${node}`, "--host", "127.0.0.1", "--port", String(ports[node])];
    const all = [options.cli, "cluster", ...args, ...place];
    return (await promisify(execFile)(process.execPath, all, { cwd: folderOf(node) })).stdout;
  };
  const nodes: GatewayProcess[] = [];
  stack.defer(async () => void (await Promise.all(nodes.map(({ child }) => child.stop()))));
  for (const node of ports.keys()) {
    mkdirSync(folderOf(node));
    if (node > 0) {
      const { invitation } = JSON.parse(await cluster(0, "invite", "--json")) as { invitation: string };
      await cluster(node, "join", invitation, "--no-run", "--data", "gateway");
    }
    // The first invitation restarts the gateway, so its HTTP port must be a fixed one.
    nodes.push(await startGateway({ ...options, folder: folderOf(node), httpPort: await freePort() }));
  }
  await untilShared(nodes);
  return nodes;
}

/** Resolves when these nodes agree that `count` nodes share the devices. */
export function untilShared(nodes: readonly GatewayProcess[], count = nodes.length): Promise<void> {
  return until(`${count} nodes share the devices`, async () => {
    const views = await Promise.all(nodes.map((node) => node.info()));
    return views.every(({ shared }) => shared?.isSettled === true && shared.gateways.length === count);
  });
}
