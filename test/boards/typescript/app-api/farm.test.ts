// @module-tag slow
/** A fish farm's two boards do what their keeper wishes. The relays' own times are the evidence. */
import { expect, test } from "vitest";
import type {
  Ads1115,
  Button,
  Ds18b20,
  Ds3231,
  Firmware,
  ModbusDevice,
  Relay,
  TestClock,
} from "../../../../host/exports/testing.ts";
import { quickFirmware } from "../../../support/typescript/drafts.ts";

type Tank = Record<"stopA" | "stopB" | "auger", Relay> &
  Record<"pressure" | "mains", Button> & { probe: ModbusDevice; clock: Ds3231 };
type Sump = Record<"heater" | "doser" | "valve" | "stopPump", Relay> &
  Record<"float" | "flow" | "mains", Button> & { adc: Ads1115; thermometer: Ds18b20; clock: Ds3231 };

const tankApp = (await quickFirmware("test/fixtures/apps/farm-tank/app.ts")) as unknown as Firmware<Tank>;
const sumpApp = (await quickFirmware("test/fixtures/apps/farm-sump/app.ts")) as unknown as Firmware<Sump>;
const SLOW = { timeout: 120_000 };
const timeZone = "Europe/Berlin";

/** Lists a relay's runs as "UTC time, seconds". */
function runsOf(relay: Relay, clock: TestClock): string[] {
  const runs: string[] = [];
  let fromMs = 0;
  relay.onChange = (isOn) => {
    if (isOn) fromMs = clock.nowMs;
    else
      runs.push(
        `${new Date(fromMs).toISOString().slice(11, 16)} ${Math.round((clock.nowMs - fromMs) / 1000)}`,
      );
  };
  return runs;
}

async function tank(at: string) {
  const rig = await tankApp.start({ at, timeZone });
  const { parts, clock } = rig;
  const setOxygen = (value: number) => {
    const view = new DataView(new ArrayBuffer(4));
    view.setFloat32(0, value);
    for (const [address, word] of [0, 0, view.getUint16(0), view.getUint16(2), 0x41c0, 0].entries())
      parts.probe.holdings.set(address, word);
  };
  setOxygen(8);
  parts.pressure.isPressed = parts.mains.isPressed = true;
  parts.clock.timeMs = clock.nowMs;
  const air = () => `${parts.stopA.isOn ? "" : "A"}${parts.stopB.isOn ? "" : "B"}`;
  return { ...rig, setOxygen, air, meals: runsOf(parts.auger, clock) };
}

async function sump(at = "2026-02-02T10:00Z") {
  const rig = await sumpApp.start({ at, timeZone });
  const { parts, clock } = rig;
  parts.float.isPressed = parts.flow.isPressed = parts.mains.isPressed = true;
  parts.clock.timeMs = clock.nowMs;
  parts.adc.a0 = 1.5;
  parts.thermometer.celsius = 24;
  return { ...rig, states: () => rig.gateway.shadow().reported, doses: runsOf(parts.doser, clock) };
}

test("a dead or absurd probe switches the heater off, and is reported", SLOW, async () => {
  const { parts, clock, board, gateway, states } = await sump();
  for (const fail of [0, -1, 85, undefined]) {
    parts.thermometer.celsius = 20;
    await clock.until(() => parts.heater.isOn, "2m");
    if (fail === undefined) board.unplug("thermometer");
    else parts.thermometer.celsius = fail;
    await clock.until(() => !parts.heater.isOn, "90s");
    await clock.advance("1s");
    expect(states().heater).toBe(false);
  }
  expect(gateway.errors()).toContain("PART_MISSING");
});

test(
  "a silent oxygen probe gives no old value and all air, and the standby takes over offline",
  SLOW,
  async () => {
    const { parts, clock, board, gateway, air } = await tank("2026-02-02T01:00Z");
    await clock.advance("30s");
    const duty = air();
    expect(duty).toHaveLength(1);
    const plugIn = board.unplug("probe");
    await clock.advance("20s");
    const { length } = gateway.values("oxygen");
    await clock.advance("2m");
    expect([air(), gateway.values("oxygen").length, gateway.errors()]).toEqual([
      "AB",
      length,
      ["PART_MISSING"],
    ]);
    plugIn();
    await clock.advance("20s");
    await board.cutLink();
    parts.pressure.isPressed = false;
    await clock.advance("40s");
    await board.powerCut();
    parts.pressure.isPressed = true;
    await clock.advance("30s");
    await board.restoreLink();
    expect([air(), gateway.shadow().reported]).toMatchObject([
      "AB",
      { failed: duty, airA: true, airB: true },
    ]);
  },
);

test("staff calibrate the pH probe with two buffers, which survives a power cut", SLOW, async () => {
  const { parts, clock, board, gateway } = await sump();
  const calibrate = async (reference: string, volts: number) => {
    parts.adc.a0 = volts;
    await clock.advance("40s");
    return gateway.command("calibrate-probe", { reference }, { timeoutMs: 20_000 });
  };
  await expect(calibrate("7", 1.55)).rejects.toThrow("refused calibrate-probe: Start the maintenance first.");
  await gateway.setDesired({ service: true });
  await expect(calibrate("7", 2.05)).rejects.toThrow("Is this the right reference?");
  await expect(calibrate("9", 2.05)).rejects.toThrow('reference must be one of 7, 4, not "9".');
  await calibrate("7", 1.55);
  await calibrate("4", 2.05);
  await board.powerCut();
  parts.adc.a0 = 1.8;
  await clock.advance("1m");
  parts.adc.a0 = 3;
  await clock.advance("10s");
  expect(gateway.latest("ph")).toBe(5.5);
});

test("doses stop at the day's maximum, through power cuts and without a network", SLOW, async () => {
  const { parts, clock, board, gateway, doses, states } = await sump("2026-02-02T21:00Z");
  await gateway.setDesired({ doseMax: 60, bottle: 100 });
  await board.cutLink();
  parts.adc.a0 = 1.6;
  await clock.until(() => parts.doser.isOn, "2m");
  await clock.advance("10s");
  await board.powerCut("21m");
  await clock.advance("2m");
  await board.powerCut("90m");
  await clock.advance("9m");
  // The first dose was cut short, and the third began the new day in Berlin.
  expect(doses).toEqual([
    expect.stringMatching(/^21:0. 10$/),
    expect.stringMatching(/^21:2. 25$/),
    "23:00 25",
  ]);
  await board.restoreLink();
  await clock.advance("1m");
  expect([gateway.latest("dosedToday"), gateway.latest("dosed"), states().bottle]).toEqual([25, 75, 25]);
});

test("an edited plan feeds offline, follows summer time, and has a maximum", SLOW, async () => {
  const { clock, board, gateway, meals } = await tank("2026-03-29T00:50Z");
  const plan = [
    { at: "1:55", grams: 20 },
    { at: "01:57", isOn: false },
    { at: "02:30" },
    { at: "03:05", grams: 100 },
    { at: "03:07", grams: 100 },
  ];
  await gateway.setDesired({ plan, feedMax: 200 });
  await board.cutLink("20m");
  // Berlin skips from 02:00 to 03:00 at 01:00 UTC.
  expect(meals).toEqual(["00:55 4", "01:00 10", "01:05 20"]);
  await clock.advance("5s");
  expect([gateway.latest("fedToday"), gateway.events()]).toEqual([170, ["plan-missed"]]);
  await expect(gateway.command("feed", { grams: 50 })).rejects.toThrow("The day's maximum leaves only 30 g.");
  await gateway.setDesired({ plan: [{ at: "08:00" }, { at: "08:00" }] });
  const { refused, delta, tables } = gateway.shadow();
  expect([refused?.plan?.reason, delta]).toEqual(["Two rows have the time 08:00.", {}]);
  expect(tables?.plan?.reported).toHaveLength(5);
  await expect(gateway.setDesired({ plan: [{ at: "25:00" }] })).rejects.toThrow(
    'In row 1 of "plan", at must be a time',
  );
});

test("the hour that autumn repeats has its meal once", SLOW, async () => {
  const { clock, board, gateway, meals } = await tank("2026-10-25T00:57Z");
  await gateway.setDesired({ plan: [{ at: "02:58" }] });
  await clock.advance("2m");
  await board.powerCut("58m");
  await clock.advance("3m");
  expect([meals, gateway.events()]).toEqual([["00:58 10"], []]);
});

test("a power cut neither repeats nor prolongs a meal, and a missed one is made up once", SLOW, async () => {
  const { parts, clock, board, gateway, meals } = await tank("2026-02-02T06:59Z");
  await board.cutLink();
  await clock.until(() => parts.auger.isOn, "2m");
  await clock.advance("5s");
  await board.powerCut();
  await clock.advance("2m");
  // The meal of 12:00 is lost, and that of 16:00 is half an hour late. The mains are back only a minute later.
  parts.mains.isPressed = false;
  await board.powerCut("508m");
  await clock.advance("1m");
  parts.mains.isPressed = true;
  await clock.advance("1m");
  await board.restoreLink();
  expect(gateway.records.filter(({ type }) => type === "event")).toMatchObject([
    { name: "plan-missed", value: 1 },
  ]);
  await board.powerCut();
  await clock.advance("2m");
  await board.powerCut("5h");
  await clock.advance("1m");
  expect(meals).toEqual(["07:00 5", "15:31 24"]);
  expect(gateway.events()).toEqual(["plan-missed", "plan-missed"]);
});

test("after a power cut, the loads come back one after the other", SLOW, async () => {
  const { parts, clock, board } = await sump();
  parts.thermometer.celsius = 20;
  parts.float.isPressed = false;
  await board.powerCut();
  await clock.advance("25s");
  expect([parts.stopPump.isOn, parts.valve.isOn, parts.heater.isOn]).toEqual([false, false, false]);
  await clock.until(() => parts.valve.isOn, "10s");
  expect(await clock.until(() => parts.heater.isOn, "40s")).toBeGreaterThan(25_000);
});

test("maintenance stops pump, dosing and top-up, counts down, and ends by itself", SLOW, async () => {
  const { parts, clock, board, gateway, doses, states } = await sump();
  await expect(gateway.command("maintenance", { minutes: 3 })).rejects.toThrow("was not stopped");
  parts.adc.a0 = 1.6;
  parts.float.isPressed = false;
  await clock.advance("1m");
  expect(states()).toMatchObject({ service: true, minutesLeft: 2 });
  expect([parts.stopPump.isOn, parts.valve.isOn, doses]).toEqual([true, false, []]);
  await board.cutLink("150s");
  expect(states()).toMatchObject({ service: false, minutesLeft: 0 });
  expect([parts.stopPump.isOn, parts.valve.isOn, doses.length]).toEqual([false, true, 1]);
});

test("top-up ignores ripples, locks after its longest run, and staff reset it", SLOW, async () => {
  const { parts, clock, board, gateway, states } = await sump();
  await gateway.setDesired({ locked: false });
  await clock.advance("40s");
  for (const isHigh of [false, true, false, true]) {
    parts.float.isPressed = isHigh;
    await clock.advance("6s");
  }
  expect(parts.valve.starts).toBe(0);
  parts.float.isPressed = false;
  await board.cutLink();
  await clock.advance("11m");
  await board.powerCut();
  await board.restoreLink();
  await clock.advance("1m");
  expect([parts.valve.starts, parts.valve.isOn, states().locked]).toEqual([1, false, true]);
  expect(gateway.errors().filter((code) => code === "OUTPUT_TRIPPED")).toHaveLength(1);
  await gateway.setDesired({ locked: false });
  await clock.until(() => parts.valve.isOn, "5s");
});

test("nothing is dosed while the water does not circulate", SLOW, async () => {
  const { parts, clock, doses } = await sump();
  parts.adc.a0 = 1.6;
  await clock.until(() => parts.doser.isOn, "2m");
  parts.flow.isPressed = false;
  await clock.advance("22m");
  expect(doses).toEqual([expect.stringMatching(/ [0-2]$/)]);
});
