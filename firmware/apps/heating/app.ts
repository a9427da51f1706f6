/**
 * Floor heating: six DS18B20 on one wire, a valve for each of three rooms, and a pump. Rooms are warmer by
 * day, in the site's time zone; without a time it is day. A room whose sensor fails is not heated, nor is any
 * while the water is too hot or unknown. Put your sensors' addresses below: the command `scan` logs them.
 * Wiring: wiring.svg.
 */
import {
  command,
  Ds18b20,
  event,
  every,
  LocalTime,
  metric,
  OneWire,
  Switch,
  setting,
  siteTime,
  twoPointControl,
} from "tardigrade/app";

const HYSTERESIS = 0.25;
const WATER_CELSIUS_MAX = 50;
/** This zone applies until a gateway has sent that of the site. */
const ZONE = "CET-1CEST,M3.5.0,M10.5.0/3";

const wire = new OneWire(22);

function probe(name: string, address: bigint) {
  return { sensor: new Ds18b20(wire, address), series: metric(name, "Cel") };
}

/** The rooms first, in the order of their valves. */
const probes = [
  probe("living", 0x2900_0000_0000_0128n),
  probe("kitchen", 0x7000_0000_0000_0228n),
  probe("bath", 0x4700_0000_0000_0328n),
  probe("flow", 0xc200_0000_0000_0428n),
  probe("return", 0xf500_0000_0000_0528n),
  probe("outside", 0xac00_0000_0000_0628n),
];
const water = probes[3].series;
const valves = ["living", "kitchen", "bath"].map(
  (room, at) => new Switch(`${room}Valve`, 10 + at, { offLevel: "high" }),
);
const pump = new Switch("pump", 13, { offLevel: "high", minOffMs: 10_000 });

const HOUR = { type: "number", min: 0, max: 24 } as const;
const day = setting(
  "day",
  { celsius: 21, fromHour: 6, untilHour: 22 },
  {
    fields: { celsius: { type: "number", min: 0, max: 28, unit: "Cel" }, fromHour: HOUR, untilHour: HOUR },
    // Version 1.0.0 of this app had the settings dayCelsius, dayFromHour and dayUntilHour.
    wasNamed: "day",
  },
);
const nightCelsius = setting("nightCelsius", 17, { min: 0, max: 28, unit: "Cel" });
const siteClock = siteTime();
const ownClock = new LocalTime(ZONE);
// A POSIX rule overrides the site's zone. The check also applies it, and refuses one that it cannot read.
const zone = setting("zone", "site", { check: (rule) => ownClock.setZone(rule === "site" ? ZONE : rule) });
const target = metric("target", "Cel");

let turn = 0;

async function measureNext() {
  const { sensor, series } = probes[turn];
  series.record((await sensor.measure())?.celsius);
  turn = (turn + 1) % probes.length;
  if (turn === 0) target.record(wantedCelsius());
  switchPump();
}

function wantedCelsius(): number {
  const { celsius, fromHour: from, untilHour: until } = day.value;
  const minuteOfDay = (zone.value === "site" ? siteClock.minuteOfDay : undefined) ?? ownClock.minuteOfDay;
  if (minuteOfDay === undefined) return celsius;
  const hour = minuteOfDay / 60;
  const isDay = from <= until ? hour >= from && hour < until : hour >= from || hour < until;
  return isDay ? celsius : nightCelsius.value;
}

function switchPump() {
  const isWaterSafe = water.value !== undefined && water.value <= WATER_CELSIUS_MAX;
  pump.write(isWaterSafe && valves.some((valve) => valve.isOn));
}

/** Logs the address of each sensor, and returns how many there are. */
function scan(): number {
  const addresses = Ds18b20.search(wire);
  for (const address of addresses) console.log(`0x${address.toString(16).padStart(16, "0")}`);
  return addresses.length;
}

export function setup() {
  for (const [room, valve] of valves.entries())
    twoPointControl(probes[room].series, valve, {
      target: wantedCelsius,
      effect: "raises",
      below: HYSTERESIS,
      above: HYSTERESIS,
      timeoutMs: 60_000,
    });
  pump.onChange((isOn) => event(isOn ? "pump-on" : "pump-off"));
  every(2000, measureNext);
  command("scan", {}, scan);
}
