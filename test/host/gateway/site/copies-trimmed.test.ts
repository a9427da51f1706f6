// @module-tag hunt
// @module-tag release
/** Gateways that copy each other's logs, after retention has removed the beginnings of those logs. */
import { expect, test } from "vitest";
import { SiteRig } from "../../../support/gateway/site-rig.ts";

const NAMES = ["attic", "barn", "cellar"] as const;

test("a new disk counts again when no log reaches back to the first runs", async () => {
  const site = new SiteRig(6, NAMES, { logBytesMax: 64 * 1024 });
  const pass = (ms: number) => site.world.clock.advance(ms);
  try {
    for (const name of NAMES) await site.open(name);
    const device = await site.world.device("one");
    await site.table.give(["one"], "attic");
    await pass(50);
    device.connect();
    await pass(50);
    // The runs that end here leave no record behind.
    for (const name of ["barn", "attic"]) {
      await site.kill(name);
      await site.open(name);
    }
    await site.table.give(["one"], "barn");
    await pass(5_000);
    device.hello();
    for (let at = 0; at < 800; at += 1) {
      device.log("x".repeat(160));
      await pass(10);
    }
    await pass(20_000);
    expect(device.held).toBe(0);
    await site.kill("cellar", { isDiskLost: true });
    await site.open("cellar");
    await pass(10_000);
    await site.kill("attic");
    device.hello();
    await pass(3_000);
    device.telemetry([1]);
    await pass(1_000);
    expect([device.open, device.held]).toEqual([true, 0]);
  } finally {
    await site.close();
  }
});
