/** A small form of an example's site, for short tests. */
import { onTestFinished } from "vitest";
import type { Button, Ds18b20, PulseMeter, Relay } from "../../host/exports/testing.ts";
import type { Board } from "../../host/simulation/tools/site/devices/board.ts";
import type { SimulatedNode } from "../../host/simulation/tools/site/node.ts";
import type { SimulatedSite } from "../../host/simulation/tools/site/site.ts";
import { addBoard } from "../support/installations/devices.ts";
import { Life } from "../support/installations/life.ts";
import { openSite } from "../support/installations/site.ts";
import { MINUTE } from "../support/installations/time.ts";

export type Parts = { door: Button; meter: PulseMeter; relay: Relay; probe: Ds18b20 };

export const setClock = (node: SimulatedNode, offMs: number) => node.stepClock(offMs - node.clockOffMs);

/** Starts an example's site with its meters and only one board, which connects to the last node. */
export async function rig(name: string, id: string, nodes = 1) {
  const life = new Life({ name, seed: 1, days: 1 });
  onTestFinished(() => life.simulation.close());
  const example = await openSite(life, "home", nodes);
  const site = example.simulated as SimulatedSite;
  const { serial = [], tcp = [] } = site.config.modbus ?? {};
  for (const { device } of [...serial, ...tcp].flatMap(({ devices }) => devices))
    site.addModbusDevice(device, { read: () => [0, 1, 2, 3, 1] });
  const options = { hasBattery: id === "soil", analog: () => 0.5, nodes: site.nodes.toReversed() };
  const board = (await addBoard(example, id, options)) as Board<Parts>;
  const bridge = site.addMqttDevice("zigbee-bridge");
  const node = site.nodes[0] as SimulatedNode;
  const pass = (ms: number) => life.simulation.pass(ms);
  const restart = async (clockOffMs = 0): Promise<void> => {
    node.kill({ hasPower: false });
    setClock(node, clockOffMs);
    await node.started();
  };
  await pass(MINUTE);
  const told = (code: string) =>
    site.notifications.flatMap(({ status, alert, timeMs }) =>
      status === "firing" && !alert.isPast && alert.code === code ? `${timeMs} ${alert.summary}` : [],
    );
  return { life, example, site, board, bridge, node, pass, restart, told };
}
