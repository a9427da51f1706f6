/** Minimum on and off times count from the relay's own last change. */
import { expect, test } from "vitest";
import { HEATING, LEAK, PLUG, rig } from "../../../../support/outputs/plug-rig.ts";

async function running() {
  const all = await rig({
    outputs: [{ ...HEATING, minOnSeconds: 120, minOffSeconds: 300 }],
    interlocks: [LEAK],
  });
  await all.heat(10, 400);
  expect(all.plug.isOn).toBe(true);
  /** The relay stays as it is for so long, and then changes. */
  const staysFor = async (seconds: number): Promise<void> => {
    const before = all.plug.isOn;
    await all.site.pass(seconds - 8);
    expect([all.plug.isOn, all.alerts().filter((one) => one.includes("DIFFERS"))]).toEqual([before, []]);
    await all.site.pass(16);
    expect(all.plug.isOn).toBe(!before);
  };
  return { ...all, staysFor };
}

test("an interlock stops the machine at once, and its end does not start it early", async () => {
  const { plug, wet, staysFor, why, heat } = await running();
  await wet(true);
  expect(plug.isOn).toBe(false);
  await wet(false);
  expect(why()?.problem).toBe("A minimum on or off time holds this decision back for another 5 min.");
  await staysFor(298);
  await heat(25, 0);
  await staysFor(112);
});

test("a machine rests after a power cut of its own", async () => {
  const { site, plug, staysFor } = await running();
  site.inject("power cut", { at: plug, for: "2s" });
  await site.pass(6);
  expect(plug.isOn).toBe(false);
  await staysFor(298);
});

test("the rest outlasts a restart of the gateway", async () => {
  const { site, heat, staysFor } = await running();
  await heat(25, 10);
  await heat(10, 10);
  site.inject("crash", { at: site.node, for: "20s" });
  await staysFor(280);
});

test("an override does not wait", async () => {
  const { plug, heat, override } = await running();
  expect(await heat(25)).toBe(false);
  await override(true, 30);
  expect(plug.isOn).toBe(true);
});

test("the command set is refused while the machine rests", async () => {
  const { site, wet, staysFor } = await running();
  await wet(true);
  await wet(false);
  const start = site.request("command", { device: PLUG, name: "set", args: { power: true } });
  await expect(site.settle(start)).rejects.toThrow("its minimum off time holds power for another 5 min");
  await staysFor(298);
});

test("a relay that does not open is tried again at once, and is named", async () => {
  const { plug, heat, alerts } = await running();
  const obey = plug.switch.bind(plug);
  plug.switch = () => obey(true);
  await heat(25, 110);
  expect(alerts()).toEqual([expect.stringContaining("OUTPUT_DIFFERS")]);
  plug.switch = obey;
  expect(await heat(25, 31)).toBe(false);
});

test("a start whose report is lost gets its minimum on time", async () => {
  const { plug, heat } = await running();
  await heat(25, 310);
  const { publish } = plug;
  plug.publish = () => true;
  expect(await heat(10)).toBe(true);
  expect(await heat(25, 100)).toBe(true);
  plug.publish = publish;
  expect(await heat(25, 30)).toBe(false);
});

test("a level that the device rounds gets its minimum on time", async () => {
  const entry = { ...HEATING, device: "fan", state: "level", value: 50.4, otherwise: 0, minOnSeconds: 120 };
  const { site, heat } = await rig({ outputs: [entry] });
  const fan = site.board("fan");
  let level = 0;
  Object.defineProperty(fan.reported, "level", {
    enumerable: true,
    get: () => level,
    set: (value: number) => (level = Math.round(value)),
  });
  await heat(25, 20);
  await heat(10, 10);
  expect(level).toBe(50);
  await heat(25, 100);
  expect(level).toBe(50);
  await heat(25, 20);
  expect(level).toBe(0);
});
