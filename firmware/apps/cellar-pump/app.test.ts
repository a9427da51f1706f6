import { type Button, buildFirmware, type PulseMeter, type Relay } from "tardigrade/testing";
import { expect, test } from "vitest";

type Parts = { pump: Relay; float: Button; flow: PulseMeter };
const app = await buildFirmware<Parts>(new URL("app.ts", import.meta.url));

/** The pump has just started, and turns the meter so fast while it runs. */
async function flooded(hertz: number) {
  const cellar = await app.start();
  const { pump, float, flow } = cellar.parts;
  pump.onChange = (isOn) => {
    flow.hertz = isOn ? hertz : 0;
  };
  float.isPressed = true;
  await cellar.clock.until(() => pump.isOn, "5s");
  return cellar;
}

test("it pumps while the float is up and five seconds more, and counts the litres", async () => {
  const { clock, parts, gateway } = await flooded(75);
  await clock.advance("20s");
  expect(gateway.latest("flow")).toBeCloseTo(10, 1);
  expect(gateway.shadow().reported.pumping).toBe(true);
  parts.float.isPressed = false;
  await clock.advance("5s");
  expect(parts.pump.isOn).toBe(true);
  await clock.until(() => !parts.pump.isOn, "2s");
  await clock.advance("30s");
  expect(gateway.latest("pumped")).toBeCloseTo(parts.flow.count / 450, 3);
});

test("a dry pump stops after ten seconds, and rests for ten minutes or until `retry`", async () => {
  const { clock, parts, gateway } = await flooded(0);
  expect(await clock.until(() => !parts.pump.isOn)).toBeCloseTo(10_000, -2);
  await clock.advance("599s");
  expect([parts.pump.starts, gateway.events()]).toEqual([1, ["pump-dry"]]);
  await clock.advance("20s");
  expect([parts.pump.starts, parts.pump.isOn]).toEqual([2, false]);
  expect(await gateway.command("retry")).toBe(true);
  await clock.until(() => parts.pump.isOn, "2s");
});

test("with a float that sticks, the base stops the pump after maxOnMs", async () => {
  const { clock, parts, gateway } = await flooded(2);
  await clock.advance("599.9s");
  expect(parts.pump.isOn).toBe(true);
  await clock.until(() => !parts.pump.isOn, "200ms");
  await clock.advance("1m");
  expect([gateway.errors(), gateway.events()]).toEqual([["OUTPUT_TRIPPED"], ["pump-too-long"]]);
  expect(parts.pump.starts).toBe(1);
});

test("settings outlive a power cut without a gateway; one out of range is not taken", async () => {
  const { board, clock, parts, gateway } = await flooded(0);
  await gateway.setDesired({ drySeconds: 3 });
  await expect(gateway.setDesired({ runOnSeconds: 500 })).rejects.toThrow("runOnSeconds");
  await board.cutLink();
  await board.powerCut();
  await clock.until(() => parts.pump.isOn);
  expect(await clock.until(() => !parts.pump.isOn)).toBeCloseTo(3000, -2);
});
