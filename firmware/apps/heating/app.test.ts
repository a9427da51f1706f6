import { buildFirmware, Ds18b20, type Relay } from "tardigrade/testing";
import { expect, test } from "vitest";

type Parts = Record<"living" | "flow", Ds18b20> &
  Record<`${"living" | "kitchen" | "bath"}Valve` | "pump", Relay>;
const app = await buildFirmware<Parts>(new URL("app.ts", import.meta.url));

const NOON = "2026-01-15T12:00+01:00";
const valves = (parts: Parts) => [parts.livingValve.isOn, parts.kitchenValve.isOn, parts.bathValve.isOn];

test.each([
  ["2026-01-15T05:59+01:00", 17, 21],
  ["2026-07-15T05:59+02:00", 17, 21],
  ["2026-07-15T21:59+02:00", 21, 17],
])("a minute after %s the target goes from %i to %i °C", async (at, before, after) => {
  const { clock, parts, gateway } = await app.start({ at, timeZone: "Europe/Berlin" });
  await clock.advance("55s");
  expect([gateway.latest("target"), parts.pump.isOn]).toEqual([before, before === 21]);
  await clock.advance("20s");
  expect([gateway.latest("target"), parts.pump.isOn]).toEqual([after, after === 21]);
});

test("the site's zone applies, unless the setting names another", async () => {
  const { clock, gateway } = await app.start({ at: NOON, timeZone: "America/Los_Angeles" });
  await clock.advance("15s");
  expect(gateway.latest("target")).toBe(17);
  await gateway.setDesired({ zone: "CET-1" });
  await clock.advance("15s");
  expect(gateway.latest("target")).toBe(21);
  await gateway.setDesired({ zone: "site" });
  await clock.advance("15s");
  expect(gateway.latest("target")).toBe(17);
});

test("the zone comes by the shadow; one that it cannot read is not taken", async () => {
  const { clock, gateway } = await app.start({ at: NOON });
  await gateway.setDesired({ zone: "PST8" });
  await gateway.setDesired({ zone: "Europe/Berlin" });
  await clock.advance("15s");
  expect([gateway.latest("target"), gateway.shadow().reported.zone]).toEqual([17, "PST8"]);
});

test("a room without its sensor is not heated, and none with water that is too hot", async () => {
  const { board, clock, parts, gateway } = await app.start({ at: NOON });
  await clock.advance("13s");
  expect(valves(parts)).toEqual([true, false, true]);
  board.unplug("living");
  await clock.advance("12s");
  expect([valves(parts), parts.pump.isOn]).toEqual([[false, false, true], true]);
  parts.flow.celsius = 55;
  await clock.advance("12s");
  expect([parts.pump.isOn, gateway.events()]).toEqual([false, ["pump-on", "pump-off"]]);
});

test("after a power cut without a gateway it is day, as warm as was last set", async () => {
  const { board, clock, parts, gateway } = await app.start();
  await gateway.setDesired({ day: { celsius: 23, fromHour: 6, untilHour: 22 } });
  await board.cutLink();
  await board.powerCut();
  await clock.advance("15s");
  expect(valves(parts)).toEqual([true, true, true]);
});

test("`scan` logs the addresses of sensors that the app does not know", async () => {
  const parts = { one: new Ds18b20({ pin: 22, serial: 0xbeef }), two: new Ds18b20({ pin: 22, serial: 77 }) };
  const { clock, gateway } = await app.start({ parts });
  expect(await gateway.command("scan")).toBe(2);
  await clock.advance("1s");
  expect(new Set(gateway.logs().map(BigInt))).toEqual(new Set([parts.one.address, parts.two.address]));
});
