// @module-tag slow
/** The example's group at a real gateway, which shows its members, warns of its risks, and updates it. */
import { expect, test } from "vitest";
import type { Jumpers, Relay, Rs485 } from "../../../host/exports/testing.ts";
import { membershipIn } from "../../../host/model/board-groups.ts";
import { seededRandom } from "../../../host/simulation/machine/random.ts";
import { SharedLine } from "../../../host/simulation/tools/firmware/test-line.ts";
import { Board, loadApp } from "../../../host/simulation/tools/site/devices/board.ts";
import { SimulatedSite } from "../../../host/simulation/tools/site/site.ts";
import { worldOfTest } from "../../support/automations/site.ts";

type Parts = { number: Jumpers; line: Rs485; pump: Relay; flow: { hertz: number } };
const app = await loadApp(new URL("../../../firmware/apps/pump-group/app.ts", import.meta.url));

async function station() {
  const world = worldOfTest();
  const site = await new SimulatedSite(world, {}).open();
  const line = new SharedLine(world.clock, seededRandom(1));
  const boards = [1, 2, 3].map((number) => {
    const wire = (parts: Parts): void => {
      parts.number.number = number;
      parts.flow.hertz = 5;
    };
    const board = site.add(new Board<Parts>(site, `b${number}`, app, { wire }));
    line.attach({
      number,
      transceiver: board.parts.line,
      target: { board: board.virtual } as never,
      clock: world.clock,
    });
    return board;
  });
  const running = () => boards.filter(({ parts }) => parts.pump.isOn).length;
  const roles = (id: string) => membershipIn(site.gateway.device(id)?.reported)?.roles.join(" ");
  const alerts = () =>
    site.gateway
      .alerts()
      .filter(({ code, clearedMs }) => code.startsWith("GROUP_") && clearedMs === undefined)
      .map(({ code, cause }) => `${code}: ${cause}`);
  await world.until(() => roles("b3") === "duty ready voter", "1m");
  return { world, site, line, boards, running, roles, alerts };
}

test("a board that is cut off is one warning, although it believes that the group has stopped", async () => {
  const { world, site, line, roles, alerts } = await station();
  line.cut(1);
  await world.pass("80s");
  expect([roles("b1"), roles("b2")]).toEqual(["ready away away", "away duty voter"]);
  const warning = "GROUP_AT_RISK: Only 2 of its 3 boards can vote, because board 1 is not heard on the line.";
  expect(alerts()).toEqual([warning]);
  const restorePower = site.inject("power cut", { at: "b3" });
  await world.pass("40s");
  expect(alerts()).toContainEqual(expect.stringContaining("GROUP_STOPPED: Only 1 of its 3"));
  restorePower();
  line.repair();
  await world.pass("30s");
  expect(alerts()).toEqual([]);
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
  const restorePower = site.inject("power cut", { at: "b2" });
  await world.until(() => roles("b3") === "duty away voter", "10s");
  await boards[2]?.update("2.0.0");
  await world.pass("40s");
  expect([site.gateway.device("b3")?.version, running()]).toEqual(["1.0.0", 1]);
  restorePower();
  await world.until(() => site.gateway.device("b3")?.version === "2.0.0", "1m");
  expect(boards[0]?.parts.pump.starts).toBe(1);
});

test("the build finds the group, which a rollout's plan compares", () => {
  expect(app.built.needs.group).toEqual({ name: "pumps", size: 3 });
});
