// @module-tag slow
// @module-tag release
/** The example's group at a real gateway, which shows its members, warns of its risks, and updates it. */
import { expect, test } from "vitest";
import type { Relay } from "../../../host/exports/testing.ts";
import { membershipIn } from "../../../host/model/board-groups.ts";
import { loadApp } from "../../../host/simulation/tools/site/devices/board.ts";
import { SimulatedSite } from "../../../host/simulation/tools/site/site.ts";
import { worldOfTest } from "../../support/automations/site.ts";
import { openStation, stationApp } from "../../support/group/station.ts";
import { IS_HUNT } from "../../support/tier.ts";

type Parts = { pump: Relay; flow: { hertz: number } };
const APP = new URL("../../../firmware/apps/pump-group/app.ts", import.meta.url);
const app = await loadApp(APP);

async function station() {
  const world = worldOfTest();
  const site = await new SimulatedSite(world, {}).open();
  const wire = (parts: Parts): void => {
    parts.flow.hertz = 5;
  };
  const { boards, line } = await site.addGroup<Parts>("b", APP, { wire });
  const running = () => boards.filter(({ parts }) => parts.pump.isOn).length;
  const roles = (id: string) => membershipIn(site.gateway.device(id)?.reported)?.roles.join(" ");
  const alerts = () =>
    site.gateway
      .alerts()
      .filter(({ code, clearedMs }) => code.startsWith("GROUP_") && clearedMs === undefined)
      .map(({ code, cause }) => `${code}: ${cause}`);
  await world.until(() => roles("b-3") === "duty ready voter", "1m");
  return { world, site, line, boards, running, roles, alerts };
}

test("a board that is cut off is one warning, although it believes that the group has stopped", async () => {
  const { world, site, line, roles, alerts } = await station();
  line.cut(1);
  await world.pass("80s");
  expect([roles("b-1"), roles("b-2")]).toEqual(["ready away away", "away duty voter"]);
  const warning = "GROUP_AT_RISK: Only 2 of its 3 boards can vote, because board 1 is not heard on the line.";
  expect(alerts()).toEqual([warning]);
  const restorePower = site.inject("power cut", { at: "b-3" });
  await world.pass("40s");
  expect(alerts()).toContainEqual(expect.stringContaining("GROUP_STOPPED: Only 1 of its 3"));
  restorePower();
  line.repair();
  await world.pass("30s");
  expect(alerts()).toEqual([]);
});

test("a group whose boards all lose their power together is reported too", async () => {
  const { simulation, site, group, alerts } = await openStation(stationApp());
  await simulation.pass("2m");
  const stopped = () => alerts().flatMap(({ code, cause }) => (code === "GROUP_STOPPED" ? cause : []));
  const restores = group.boards.map(({ id }) => site.inject("power cut", { at: id }));
  await simulation.until(() => stopped().length > 0, "3m");
  expect(stopped()).toEqual(["None of its boards is online."]);
  for (const restore of restores) restore();
  await simulation.until(() => stopped().length === 0, "1m");
});

test("updates that begin together restart one board at a time, and move the duty first", async () => {
  const { world, site, boards, running, alerts } = await station();
  const seen = { most: 0, offSinceMs: 0, longestOffMs: 0 };
  world.watch(
    () => running() !== 1,
    (isWrong) => {
      seen.most = Math.max(seen.most, running());
      if (isWrong) seen.offSinceMs = world.nowMs;
      else seen.longestOffMs = Math.max(seen.longestOffMs, world.nowMs - seen.offSinceMs);
    },
  );
  const offline = () => site.gateway.devices().filter(({ state }) => state !== "online").length;
  for (const board of boards) await board.update("2.0.0");
  const isDone = () =>
    site.gateway.devices().every(({ version, firmware }) => version === "2.0.0" && !firmware?.isOnTrial);
  let mostOnTrial = 0;
  world.every("1s", () => {
    mostOnTrial = Math.max(
      mostOnTrial,
      site.gateway.devices().filter(({ firmware }) => firmware?.isOnTrial).length,
    );
  });
  await world.until(isDone, "5m");
  expect([seen.most, running(), mostOnTrial, offline(), alerts()]).toEqual([1, 1, 1, 0, []]);
  // A takeover after a restart would take eight seconds.
  expect(seen.longestOffMs).toBeLessThan(2000);
});

test("an update waits while the group cannot spare the board", async () => {
  const { world, site, boards, running, roles } = await station();
  const restorePower = site.inject("power cut", { at: "b-2" });
  await world.until(() => roles("b-3") === "duty away voter", "10s");
  await boards[2]?.update("2.0.0");
  await world.pass("40s");
  expect([site.gateway.device("b-3")?.version, running()]).toEqual(["1.0.0", 1]);
  restorePower();
  await world.until(() => site.gateway.device("b-3")?.version === "2.0.0", "1m");
  expect(boards[0]?.parts.pump.starts).toBe(1);
});

test.each([14_000, 60_000])(
  'boards on a pair wait 20 s for the "off" of a gateway that comes after %i ms',
  async (ms) => {
    const { world, site, boards, running } = await station();
    const restores = boards.map(({ id }) => site.inject("power cut", { at: id }));
    await site.request("shadow/set", { device: "b-3", desired: { enabled: false } });
    await world.pass("5s");
    for (const { id } of boards) site.inject("network outage", { at: id, for: ms });
    for (const restore of restores) restore();
    await world.pass("30s");
    const starts = boards.reduce((sum, { parts }) => sum + parts.pump.starts, 0);
    expect([starts, running()]).toEqual(ms < 20_000 ? [1, 0] : [2, 1]);
  },
);

test("a wire that is never open for long raises an alert that names its board", async () => {
  const { world, line, alerts, running } = await station();
  for (let gap = 0; gap < 5; gap += 1) {
    expect(alerts()).toEqual([]);
    line.cut(1);
    await world.pass("4s");
    line.repair();
    await world.pass("2s");
  }
  await world.pass("10s");
  expect([alerts(), running()]).toEqual([["GROUP_UNSTABLE: Board 1 (b-1) keeps dropping off the line."], 1]);
});

test.runIf(IS_HUNT)(
  "leases that are lost again and again raise an alert, which ends an hour later",
  async () => {
    const { simulation, site, alerts } = await openStation(stationApp());
    const unstable = () => alerts().flatMap(({ code, cause }) => (code === "GROUP_UNSTABLE" ? cause : []));
    for (let gap = 0; gap < 3; gap += 1) {
      expect(unstable()).toEqual([]);
      site.inject("freeze", { at: "node-1", for: "2500ms" });
      await simulation.pass("40s");
    }
    expect(unstable()).toEqual([expect.stringContaining("has lost its majority several times")]);
    await simulation.until(() => unstable().length === 0, "62m");
  },
);

test.runIf(IS_HUNT)("a release whose board does not find its group again fails its trial", async () => {
  const { simulation, site, group, running, reported } = await openStation(stationApp({ topic: "other" }));
  await group.update("2.0.0", stationApp());
  const versions = () => site.gateway.devices().map(({ version }) => version);
  await simulation.until(() => versions().includes("2.0.0"), "2m");
  await simulation.until(() => !versions().includes("2.0.0"), "6m");
  await simulation.pass("1m");
  expect([versions(), running().length, reported("pumps").toSorted()]).toEqual([
    Array(3).fill("1.0.0"),
    1,
    ["duty", "standby", "voter"],
  ]);
});

test.runIf(IS_HUNT)("a board whose app does not accept the group's value raises an alert", async () => {
  const { simulation, group, set, alerts } = await openStation(stationApp());
  const causes = () => alerts().flatMap(({ code, cause }) => (code === "GROUP_DISAGREES" ? cause : []));
  await group.boards[2]?.replace({ app: stationApp({ levelMax: 50 }) });
  await simulation.pass("1m");
  await set(1, { level: 80 });
  await simulation.until(() => causes().length > 0, "90s");
  expect(causes()).toEqual(["level is 80 at well-1, 80 at well-2, 10 at well-3."]);
  await set(3, { level: 40 });
  await simulation.until(() => causes().length === 0, "20s");
});

test("the build finds the group, which a rollout's plan compares", () => {
  expect(app.built.needs.group).toEqual({ name: "pumps", size: 3 });
});
