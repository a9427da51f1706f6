/** Adds the examples' boards and plugs, and tells the judges what each may lose or has measured. */
import { join } from "node:path";
import type { BoardOptions, SiteBoard, SiteDevice } from "../../../host/exports/testing.ts";
import { Amounts } from "./amounts.ts";
import type { Site } from "./site.ts";
import { MINUTE } from "./time.ts";

const UNCONFIRMED = { what: "may have missed a decision", allows: ["OUTPUT_DIFFERS"], isEffect: true };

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

/** Allows OUTPUT_DIFFERS from the time when a device may have missed a decision until it returns. */
export function allowUnconfirmed(
  { life, name }: Site,
  device: SiteDevice,
  mayBeDecided: () => boolean,
): void {
  const track = life.tracker({ site: name, device: device.id, ...UNCONFIRMED });
  let hasMissed = false;
  life.every(MINUTE, () => {
    hasMissed = !device.isConnected && (hasMissed || mayBeDecided());
    track(hasMissed);
  });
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

/** Sets desired values as a person would. A board that is away cannot confirm them. */
export function setDesired(site: Site, board: SiteDevice, desired: Record<string, number>): Promise<unknown> {
  const { life, name } = site;
  const end = life.ledger.begin({ site: name, device: board.id, ...UNCONFIRMED });
  life.simulation.after(0, async () => {
    while (!board.isConnected) await life.pass(MINUTE);
    end();
  });
  return site.simulated.request("shadow/set", { device: board.id, desired });
}
