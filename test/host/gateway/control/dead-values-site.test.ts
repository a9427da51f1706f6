// @module-tag slow
/** A value whose device is gone, at another node of a site and in an integral. */
import { expect, test } from "vitest";
import { COLD, ROOM, rig } from "./room-rig.ts";

test("a node that does not hear the sensor stops its load too", async () => {
  const { site, load, cut } = await rig({ outputs: [COLD] }, 3);
  cut(600);
  await site.pass(240);
  expect(load.isOn).toBe(false);
});

test("an integral leaves out the time in which its device was gone, also through a crash", async () => {
  const formula = `${ROOM}.power`;
  const { site, cut } = await rig({
    computed: [{ name: "used", formula, integrateOver: "hours", unit: "W.h" }],
  });
  const used = () => site.gateway.device("computed")?.metrics.find(({ name }) => name === "used")?.value ?? 0;
  const before = used();
  cut(3000);
  await site.pass(1500);
  site.cutPower(10);
  await site.pass(2100);
  // The ten minutes after its return make 500 Wh. Each end of the absence is known to about a minute.
  expect(used() - before).toBeGreaterThan(400);
  expect(used() - before).toBeLessThan(650);
});
