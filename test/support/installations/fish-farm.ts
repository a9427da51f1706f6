/** A fish farm in the simulator: a tank, a sump and a UPS. It uses only what `tardigrade/testing` offers. */
import { onTestFinished } from "vitest";
import {
  type Ads1115,
  type Button,
  createSimulation,
  type Ds18b20,
  type Ds3231,
  type ModbusDevice,
  type Relay,
  type SentNotification,
} from "../../../host/exports/testing.ts";

type Tank = Record<"stopA" | "stopB" | "auger", Relay> &
  Record<"oxygenProbe" | "thermometer", ModbusDevice> &
  Record<"pressure" | "mains", Button> & { clock: Ds3231 };
type Sump = Record<"heater" | "doser" | "valve" | "stopPump", Relay> &
  Record<"float" | "flow" | "mains", Button> & { adc: Ads1115; thermometer: Ds18b20; clock: Ds3231 };

/** The parts of the gateway's answers that the tests read. */
interface Answers {
  device: { metrics: { name: string; value?: number; timeMs?: number }[]; forms: object[] };
  "shadow/get": { reported: Record<string, unknown> };
  history: { points: { value: number }[] };
  consumption: { unit: string; periods: object[] };
  notes: { notes: object[] };
  alerts: object[];
  firmware: { rollouts: { waves: object[] }[] };
}

/** The voltages of a new pH probe. */
export const VOLTS = { neutral: 1.5, acid: 1.6 } as const;
const BERLIN = new Intl.DateTimeFormat("sv", { timeZone: "Europe/Berlin", timeStyle: "short" });

/** Starts the farm with healthy water, and lets its first 90 s pass. */
export async function openFarm(at = "2026-02-02T10:00+01:00") {
  const simulation = createSimulation({ at });
  onTestFinished(() => simulation.close());
  const site = await simulation.addSite("test/fixtures/sites/fish-farm.yaml");
  const tank = await site.addBoard<Tank>("tank", "test/fixtures/apps/farm-tank/app.ts");
  const sump = await site.addBoard<Sump>("sump", "test/fixtures/apps/farm-sump/app.ts");
  const house = { hasMains: true, upsMinutes: 90, brokenAerator: "", isPumpBroken: false };
  site.addModbusDevice("ups", { read: () => [Math.round(house.upsMinutes)] });
  tank.parts.clock.timeMs = sump.parts.clock.timeMs = simulation.nowMs;
  sump.parts.float.isPressed = true;
  sump.parts.adc.a0 = VOLTS.neutral;
  sump.parts.thermometer.celsius = 24;

  /** Returns the aerators that have current, as "A", "B" or "AB". */
  const air = (): string => `${tank.parts.stopA.isOn ? "" : "A"}${tank.parts.stopB.isOn ? "" : "B"}`;
  const sense = (): void => {
    tank.parts.mains.isPressed = sump.parts.mains.isPressed = house.hasMains;
    tank.parts.pressure.isPressed = air().replace(house.brokenAerator, "") !== "";
    sump.parts.flow.isPressed = house.hasMains && !house.isPumpBroken && !sump.parts.stopPump.isOn;
    if (!house.hasMains) house.upsMinutes -= 2 / 60;
  };
  sense();
  simulation.every("2s", sense);

  /** Lists a relay's runs by their local time and length, as in "08:00 24 s". */
  const runsOf = (relay: Relay): string[] => {
    const runs: string[] = [];
    let fromMs = 0;
    relay.onChange = (isOn) => {
      if (isOn) fromMs = simulation.nowMs;
      else runs.push(`${BERLIN.format(fromMs)} ${Math.round((simulation.nowMs - fromMs) / 1000)} s`);
    };
    return runs;
  };
  const [meals, doses, topUps] = [
    runsOf(tank.parts.auger),
    runsOf(sump.parts.doser),
    runsOf(sump.parts.valve),
  ];
  const told = (name = "keeper"): SentNotification[] =>
    site.notifications.filter(({ receiver, status }) => receiver === name && status === "firing");
  const read = <Verb extends keyof Answers>(verb: Verb, input: object = {}) =>
    site.request<Answers[Verb]>(verb, input);
  await simulation.pass("90s");

  return {
    simulation,
    site,
    tank,
    sump,
    house,
    air,
    meals,
    doses,
    topUps,
    /** Returns the alarms that a person has got. */
    told,
    /** Makes a request, and gives its answer a type. */
    read,
    /** Returns the rule of each alarm that a person has got, or its code if it has no rule. */
    alarms: (name?: string): string[] => told(name).map(({ alert }) => alert.rule ?? alert.code),
    /** Changes settings as the dashboard does, and gives the board time to answer. */
    set: async (device: string, desired: object): Promise<void> => {
      await site.request("shadow/set", { device, desired });
      await simulation.pass("2s");
    },
    /** Returns the readings and the states that the dashboard gets for a device. */
    shown: async (device: string): Promise<Record<string, unknown>> => {
      const { metrics } = await read("device", { device });
      const { reported } = await read("shadow/get", { device });
      return { ...reported, ...Object.fromEntries(metrics.map(({ name, value }) => [name, value])) };
    },
  };
}
