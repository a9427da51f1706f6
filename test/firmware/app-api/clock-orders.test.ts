// @module-tag hunt
// @module-tag long
// @module-tag release
/** The long orders of clock-steps.test.ts, and the same board with a real gateway and on an emulated Pico. */
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { Ds3231 } from "../../../boards/parts/ds3231.ts";
import { buildApp } from "../../../boards/toolchain/build.ts";
import { createSimulation } from "../../../host/exports/testing.ts";
import { firmwareOf } from "../../../host/simulation/tools/firmware/firmware.ts";
import { APP, SETUPS, wrongOrders } from "../../support/boards/clock-stories.ts";
import { byTier } from "../../support/tier.ts";

const EVENTS_MAX = byTier({ short: 3, hunt: 4 });

// An order that ends with "time passes" is one of the shorter ones.
test.each(SETUPS)(
  `every order of up to ${EVENTS_MAX} events keeps the true times: %j`,
  { timeout: 600_000 },
  async (setup) => {
    expect(await wrongOrders(setup, EVENTS_MAX)).toEqual([]);
  },
);

test("a dispute is an alert until the gateway's clock is right again, also across its restart", async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "clock-"));
  writeFileSync(join(folder.path, "tardigrade.yaml"), "site: farm\ntimeZone: UTC\n");
  await using simulation = createSimulation({ at: "2026-01-10T07:00Z" });
  const site = await simulation.addSite(join(folder.path, "tardigrade.yaml"));
  const rtc = (await site.addBoard("feeder", APP)).parts.rtc as Ds3231;
  const disputes = () =>
    site.nodes[0]?.gateway
      .alerts()
      .filter(({ code, state }) => code === "BOARD_CLOCK_DIFFERS" && state !== "resolved");
  await simulation.pass("5m");
  expect(disputes()).toEqual([]);
  const end = site.inject("wrong clock", { by: "-2h" });
  await simulation.pass("10m");
  expect(JSON.stringify(disputes())).toContain("The clock of feeder is 2 h ahead of the gateway's");
  site.inject("crash", { for: "10s" });
  await simulation.pass("70m");
  expect(disputes()).toHaveLength(1);
  expect(Math.abs(rtc.timeMs - simulation.nowMs)).toBeLessThan(2000);
  end();
  await simulation.pass("10m");
  expect(disputes()).toEqual([]);
});

test("an emulated Pico corrects its chip, and keeps the schedule", { timeout: 600_000 }, async () => {
  // An app that has outgrown its slot gets this form, which must still have the keeper.
  const built = await buildApp({ path: APP, board: "pico", isSmallest: true });
  const { clock, gateway, parts } = await (await firmwareOf(built, APP)).start({
    at: "2025-12-31T07:58Z",
  });
  await clock.advance("10s");
  expect(Math.abs((parts.rtc as Ds3231).timeMs - clock.nowMs)).toBeLessThan(2000);
  await clock.advance("120s");
  expect(gateway.events()).toEqual(["fed"]);
});
