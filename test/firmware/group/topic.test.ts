// @module-tag slow
/** A group whose boards talk through their MQTT clients and the gateway's broker. */
import { expect, test } from "vitest";
import type { Jumpers, Relay } from "../../../host/exports/testing.ts";
import { Board, loadApp } from "../../../host/simulation/tools/site/devices/board.ts";
import { SimulatedSite } from "../../../host/simulation/tools/site/site.ts";
import { worldOfTest } from "../../support/automations/site.ts";

type Parts = { number: Jumpers; pump: Relay };

test("the duty moves when its board loses the network, and stops and returns with the broker", async () => {
  const app = await loadApp(new URL("../../fixtures/apps/topic-group/app.ts", import.meta.url));
  const world = worldOfTest();
  const site = await new SimulatedSite(world, {}).open();
  const boards = [1, 2, 3].map((number) => {
    const wire = (parts: Parts): void => {
      parts.number.number = number;
    };
    return site.add(new Board<Parts>(site, `b${number}`, app, { wire }));
  });
  const running = () => boards.filter(({ parts }) => parts.pump.isOn).map(({ id }) => id);
  let most = 0;
  for (const { parts } of boards)
    parts.pump.onChange = () => {
      most = Math.max(most, running().length);
    };
  await world.until(() => running().includes("b1"), "30s");
  await world.pass("2s");
  await site.request("shadow/set", { device: "b3", desired: { level: 7 } });
  await world.until(() => site.gateway.device("b2")?.reported?.level === 7, "3s");

  const reconnect = site.inject("network outage", { at: "b1" });
  await world.until(() => running().includes("b2"), "10s");
  reconnect();
  const restart = site.inject("crash");
  await world.until(() => running().length === 0, "2.5s");
  await world.pass("10s");
  restart();
  await world.until(() => running().length > 0, "1m");
  expect(most).toBe(1);
});
