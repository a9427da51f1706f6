// @module-tag slow
/**
 * A group runs two releases during a rollout. The `tardi release` of 0.7.0 has built pumps-0.7.0.wasm.gz from the app of
 * support/group/station.ts, with a command `add` that saves its two totals one after the other.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { openStation, stationApp } from "../../support/group/station.ts";

const app = stationApp();
const released = join(dirname(app), "pumps.wasm");
writeFileSync(released, gunzipSync(readFileSync(join(import.meta.dirname, "pumps-0.7.0.wasm.gz"))));

test("boards with the app of 0.7.0 and with today's agree on every value, whichever of them leads", async () => {
  const { simulation, site, group, command, reported, running, cutPower } = await openStation(released);
  let sum = 0;
  const changeEverywhere = async (): Promise<void> => {
    for (const number of [1, 2, 3]) {
      sum += number;
      expect([await command(number, "add", number), await command(number, "set", sum)]).toEqual([1, 1]);
    }
    await simulation.pass("3s");
    for (const number of [1, 2, 3])
      expect([await command(number, "saved", 0), await command(number, "saved", 1)]).toEqual([sum, sum]);
    expect(reported("level")).toEqual([sum, sum, sum]);
  };
  const update = async (number: number): Promise<void> => {
    await group.boards[number - 1]?.update("1.1.0", app);
    const device = () => site.gateway.device(`well-${number}`);
    await simulation.until(() => device()?.version === "1.1.0" && !device()?.firmware?.isOnTrial, "5m");
    await simulation.pass("5m");
  };
  await changeEverywhere();
  await update(1);
  await update(3);
  expect(running()).toEqual([2]);
  await changeEverywhere();
  cutPower(2)();
  await simulation.until(() => running().includes(1), "15s");
  await changeEverywhere();
  await site.request("rollout/steer", { id: 1, action: "revert" });
  await simulation.until(() => site.gateway.device("well-1")?.version === "0.9.0", "5m");
  await simulation.pass("15s");
  await changeEverywhere();
});
