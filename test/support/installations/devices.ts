/** Adds the examples' boards and plugs, and tells the judges what each may lose or has measured. */
import { join } from "node:path";
import type { BoardOptions, SiteBoard } from "../../../host/exports/testing.ts";
import { Amounts } from "./amounts.ts";
import type { Site } from "./site.ts";
import { MINUTE } from "./time.ts";

/**
 * The id begins with the name of the app. The readings since the time that `onLoss` gets may be lost, as the
 * manual says.
 */
export async function addBoard<Parts>(
  { life, simulated }: Site,
  id: string,
  { onLoss, wire, ...options }: BoardOptions<Parts> & { readonly onLoss?: (sinceMs: number) => void },
): Promise<SiteBoard<Parts>> {
  let connectedMs: number | undefined;
  const board = await simulated.addBoard<Parts>(id, join(life.folder, id.replace(/-\d$/, ""), "app.ts"), {
    ...options,
    onPower: (hasPower) => hasPower || onLoss?.(life.nowMs - 62_000),
    wire: (parts) => {
      if (connectedMs !== undefined) onLoss?.(connectedMs);
      wire?.(parts);
    },
  });
  life.every(MINUTE, () => {
    if (board.isConnected) connectedMs = life.nowMs - MINUTE;
  });
  return board;
}

export function addPlug(site: Site, name: string, watts: number) {
  const amounts = new Amounts(site, `tasmota-${name}`, "energy");
  let countedKwh = 40;
  const count = (): void => {
    amounts.add(Math.max(plug.totalKwh - countedKwh, 0));
    countedKwh = plug.totalKwh;
  };
  site.life.every(MINUTE, count);
  const plug = site.simulated.addTasmotaPlug(name, {
    watts,
    reportsEvery: "15m",
    onReport: () => {
      count();
      amounts.read();
    },
  });
  plug.totalKwh = 40;
  plug.switch(true);
  return Object.assign(plug, { amounts });
}
