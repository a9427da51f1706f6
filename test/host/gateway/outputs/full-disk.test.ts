// @module-tag slow
/** What outputs do at the moments when a disk becomes full, and when it has room again. */
import { expect, test } from "vitest";
import { LEAK, OFF, rig, whenWet } from "../../../support/outputs/plug-rig.ts";

test("an interlock acts at once on the very message that finds the disk full", async () => {
  const { site, plug, wet, set } = await rig({ interlocks: [LEAK] });
  await set(true);
  site.inject("full disk");
  await wet(true, 0.5);
  expect(plug.isOn).toBe(false);
});

test("an interlock stays engaged when the disk has room again, and its cause is not stored yet", async () => {
  const { site, plug, wet, heat, set } = await rig({ interlocks: [LEAK] });
  await set(true);
  site.inject("full disk", { for: "200s" });
  await heat(1, 150);
  await wet(true);
  site.inject("network outage", { at: "room", for: "2m" });
  await site.pass(100);
  expect(plug.isOn).toBe(false);
});

test("reports that have waited for a full disk do not switch again when they are stored", async () => {
  const { site, plug, wet, heat, set } = await rig({ interlocks: [LEAK] });
  await set(true);
  site.inject("full disk", { for: "200s" });
  await heat(1, 2);
  await wet(true, 150);
  await wet(false, 10);
  site.inject("network outage", { at: "room", for: "2m" });
  await site.pass(100);
  expect(plug.isOn).toBe(true);
});

test.each([false, true])("a run undoes a later press only for a new leak: %s", async (isNewLeak) => {
  const { site, plug, wet, heat, set } = await rig(whenWet(OFF));
  await set(true);
  site.inject("full disk", { for: "200s" });
  await heat(1, 150);
  await wet(true, 10);
  expect(plug.isOn).toBe(false);
  plug.press();
  await site.pass(60);
  if (isNewLeak) for (const isWet of [false, true]) await wet(isWet, 2);
  await site.pass(60);
  expect(plug.isOn).toBe(!isNewLeak);
});

test("an older value does not wipe out a knob that a full disk keeps a board from reporting", async () => {
  const { site, heat } = await rig();
  type Parts = { knob: { isPressed: boolean } };
  const { knob } = (await site.addBoard<Parts>("pump", "test/fixtures/judged-relay/app.ts")).parts;
  await site.pass(5);
  site.inject("network outage", { at: "pump", for: "5m" });
  await site.settle(site.request("shadow/set", { device: "pump", desired: { target: 3 } }));
  site.inject("full disk", { for: "7m" });
  await heat(1, 10);
  knob.isPressed = true;
  await site.pass(0.1);
  knob.isPressed = false;
  await site.pass(540);
  expect(site.gateway.outputs("pump")).toMatchObject([{ reported: 1, decision: { source: "device" } }]);
});
